namespace AspireElection.DemoPlumbing;

/// <summary>
/// Stops a demo worker gracefully when the demo closes the worker's standard input. This replaces SIGTERM on Windows,
/// where a console control event reaches a child process only if both processes share a console.
/// </summary>
internal sealed class StopOnEndOfInput(IHostApplicationLifetime lifetime) : IHostedService
{
    /// <summary>The environment variable that the demo sets to enable this service in a worker.</summary>
    public const string Variable = "DEMO_STOP_ON_END_OF_INPUT";

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable(Variable) is not null)
            new Thread(WaitForEndOfInput) { IsBackground = true, Name = "standard input" }.Start();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void WaitForEndOfInput()
    {
        using var input = Console.OpenStandardInput();
        input.CopyTo(Stream.Null);
        lifetime.StopApplication();
    }
}
