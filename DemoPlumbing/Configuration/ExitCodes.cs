using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;

namespace AspireElection.DemoPlumbing;

/// <summary>Ends the process with a line for each expected error, instead of a stack trace.</summary>
internal static class ExitCodes
{
    public const int Failed = 1;
    public const int Invalid = 2;

    /// <summary>Disposing the host flushes telemetry, whose endpoint may be unresponsive.</summary>
    private static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(1);

    public static OptionsValidationException InvalidSettings(params IEnumerable<string> problems) =>
        new(Options.DefaultName, typeof(IConfiguration), problems);

    /// <param name="values">The given settings. One that looks like a misplaced secret is not printed.</param>
    public static void ReportInvalidSettings(IEnumerable<string?> values)
    {
        var given = values.OfType<string>().ToList();
        StartupErrors.ExitOn(exception => Describe(exception) is { } problems ? new(Invalid, Redact(problems)) : null);

        // An error would quote a file's content as one shortened line, which could not be recognized.
        if (given.Exists(value => value.Trim().Contains('\n')))
            throw InvalidSettings("A setting has several lines; specify the path of a file instead of its content");

        string Redact(string text) => given.Where(Flags.MayBeSecret)
            .Aggregate(text, (rest, secret) => rest.Replace(secret, "***", StringComparison.Ordinal));
    }

    /// <summary>Reports a start that fails despite valid settings, and limits how long an exit takes.</summary>
    public static void UseExitCodes(this WebApplication app)
    {
        var isStoreLocal = app.Configuration["ELECTION_STORE"] is "file" or "quorum";
        var urls = app.Configuration["urls"];
        var stopping = app.Lifetime.ApplicationStopping;
        StartupErrors.ExitOn(exception => exception switch
        {
            OperationCanceledException when stopping.IsCancellationRequested => new(Environment.ExitCode, null),
            // A start does not wait for a server, so only one that is unsuitable can fail it.
            StoreUnavailableException => new(isStoreLocal ? Failed : Invalid, exception.Message),
            SocketException or IOException { InnerException: AddressInUseException or AggregateException } => new(
                Failed,
                $"Cannot listen on {urls}: {exception.GetBaseException().Message}; choose another port, or 0"),
            _ => null,
        });
        app.Lifetime.ApplicationStopped.Register(new Thread(ExitAfterTimeout) { IsBackground = true }.Start);
    }

    private static string? Describe(Exception exception) => exception switch
    {
        OptionsValidationException invalid => string.Join(Environment.NewLine, invalid.Failures),
        AggregateException { InnerException: OptionsValidationException } all =>
            string.Join(Environment.NewLine, all.InnerExceptions.Select(each => Describe(each) ?? each.Message)),
        InvalidDataException { InnerException: FormatException } =>
            $"{exception.Message} {exception.GetBaseException().Message}",
        _ => null,
    };

    private static void ExitAfterTimeout()
    {
        Thread.Sleep(DisposeTimeout);
        Environment.Exit(Environment.ExitCode);
    }
}
