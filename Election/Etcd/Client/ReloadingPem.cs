using System.Security.Cryptography;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// A value that is parsed from PEM files, and parsed again when their contents change. A certificate rotation is rarely
/// atomic, so the last valid value stays in use while a file is missing or half-written, or the private key does not
/// match the certificate yet.
/// </summary>
internal sealed class ReloadingPem<T>
    where T : class
{
    private readonly Lock _gate = new();
    private readonly string _setting;
    private readonly string[] _paths;
    private readonly Func<string[], T> _parse;
    private string[] _contents = [];
    private T? _value;
    private volatile IOException? _lastFailure;

    /// <summary>Reads the PEM files. The instance is unusable if <see cref="LastFailure"/> is set afterwards.</summary>
    /// <param name="setting">The name of the option, for error messages.</param>
    /// <param name="paths">The paths of the PEM files.</param>
    /// <param name="parse">Receives the contents of the files in the order of their paths.</param>
    public ReloadingPem(string setting, string[] paths, Func<string[], T> parse)
    {
        (_setting, _paths, _parse) = (setting, paths, parse);
        Load();
    }

    /// <summary>Why the latest read of the PEM files failed, or null if it succeeded.</summary>
    public IOException? LastFailure => _lastFailure;

    public T Load()
    {
        lock (_gate)
        {
            try
            {
                // Compare file contents, not modification times: those are coarse, and Kubernetes updates mounted files
                // by swapping a symbolic link to their directory.
                var contents = Array.ConvertAll(_paths, File.ReadAllText);
                if (!contents.SequenceEqual(_contents))
                    (_value, _contents) = (_parse(contents), contents);
                _lastFailure = null;
            }
            catch (Exception exception) when (
                exception is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
            {
                _lastFailure = new IOException(
                    $"{_setting} cannot be loaded: {UntrustedText.Line(exception.Message)}", exception);
            }

            return _value!;
        }
    }
}
