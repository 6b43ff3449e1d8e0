using System.Runtime.InteropServices;
using AspireElection.Timing;

namespace AspireElection.DemoPlumbing;

/// <summary>The <c>demo</c> command of the worker.</summary>
internal static class ShortDemos
{
    /// <summary>
    /// Runs a demo until it completes or a signal arrives. Returns 0 unless an expected event did not occur.
    /// </summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        Func<DemoScreen, CancellationToken, Task<int>>? demo = arguments switch
        {
            [] => FileDemo.RunAsync,
            ["fanout"] => (screen, stopping) => FanOutDemo.RunAsync(screen, BootClock.Instance, stopping),
            _ => null,
        };
        if (demo is null)
            return PrintHelp(
                arguments is ["--help" or "-h"]
                    ? null
                    : $"Unknown demo '{Flags.Redact(string.Join(' ', arguments))}'. Available demos:");
        await using var output = Terminal.Open();
        using var lines = new LineWriter(output);
        using var stopping = new CancellationTokenSource();
        using var interrupt = StopOn(PosixSignal.SIGINT, stopping);
        using var hangUp = StopOn(PosixSignal.SIGHUP, stopping);
        using var terminate = StopOn(PosixSignal.SIGTERM, stopping);
        return await demo(new DemoScreen(lines, Terminal.UseColors), stopping.Token);
    }

    public static string HelpText()
    {
        using var text = new StreamReader(typeof(ShortDemos).Assembly.GetManifestResourceStream("Demos/help.txt")!);
        return text.ReadToEnd();
    }

    private static int PrintHelp(string? error)
    {
        var writer = error is null ? Console.Out : Console.Error;
        if (error is not null)
            writer.WriteLine(error);
        writer.Write(HelpText());
        return error is null ? 0 : ExitCodes.Invalid;
    }

    private static PosixSignalRegistration StopOn(PosixSignal signal, CancellationTokenSource stopping) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            // Suppress the default termination, so that the demo can stop its workers and clean up.
            context.Cancel = true;
            stopping.Cancel();
        });
}
