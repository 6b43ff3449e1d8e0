using AspireElection.Tests;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestPipelineStartup(typeof(TestRun))]

namespace AspireElection.Tests;

/// <summary>Prepares the process before its first test.</summary>
internal sealed class TestRun : ITestPipelineStartup
{
    private readonly TextWriter _errors = Console.Error;
    private FileStream? _projectLock;

    public async ValueTask StartAsync(IMessageSink diagnosticMessageSink)
    {
        // Many hosts log the errors that their tests provoke, and `dotnet test` would print them among the results.
        if (Environment.GetCommandLineArgs().Contains("--server"))
        {
            Console.SetOut(TextWriter.Null);
            Console.SetError(TextWriter.Null);
        }

        // `dotnet test` starts one project of the solution per core. Each saturates the machine, which would delay the
        // renewals of the others' leases.
        if (Environment.GetEnvironmentVariable("TEST_PROJECT_LOCK") is { } path)
            _projectLock = await LockAsync(path);
    }

    public ValueTask StopAsync()
    {
        // The runner reports there if a thread keeps the process from exiting.
        Console.SetError(_errors);
        return _projectLock?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private static async Task<FileStream> LockAsync(string path)
    {
        while (true)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.None);
            }
            catch (IOException) when (File.Exists(path))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100));
            }
        }
    }
}
