using System.Security.Cryptography;

namespace AspireElection.Stores.Etcd;

/// <summary>
/// A value that is parsed from PEM files, and parsed again when their contents change. A rotation is rarely atomic,
/// so the last valid value stays in use while a file is missing or half-written, or a key does not match yet.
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

    /// <summary>Reads the files. The instance is unusable if <see cref="LastFailure"/> is set afterwards.</summary>
    /// <param name="setting">The name of the option, for error messages.</param>
    /// <param name="paths">The files.</param>
    /// <param name="parse">Receives the contents of the files in the order of their paths.</param>
    public ReloadingPem(string setting, string[] paths, Func<string[], T> parse)
    {
        (_setting, _paths, _parse) = (setting, paths, parse);
        Load();
    }

    /// <summary>Why the latest read failed, or null if it succeeded.</summary>
    public IOException? LastFailure => _lastFailure;

    public T Load()
    {
        lock (_gate)
        {
            try
            {
                // Modification times are no evidence: they are coarse, and Kubernetes swaps a link to a directory.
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
