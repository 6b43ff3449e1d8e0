using System.Text;
using AspireElection.Stores.InProcess;
using AspireElection.Tests.Simulation;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;

namespace AspireElection.Tests.Hosting;

/// <summary>Saves a real settings file in pieces, as a copy over a slow network does.</summary>
public sealed class SlowSaveTests
{
    private const string Json = "appsettings.json";
    private const int Saves = 100;
    private const int PieceLength = 16;

    [Fact]
    public async Task Each_slow_save_of_a_valid_file_is_applied_without_an_error()
    {
        using var folder = new LockFolder();
        var path = Path.Combine(folder.Path, Json);
        await File.WriteAllTextAsync(path, "{}");
        using var files = new PhysicalFileProvider(folder.Path);
        using var configuration = new ConfigurationManager();
        var failedReloads = 0;
        configuration.SetFileLoadExceptionHandler(_ => Interlocked.Increment(ref failedReloads))
            .AddJsonFile(files, Json, optional: false, reloadOnChange: true);
        await using var store = new InProcessStore();
        await using var replica =
            new Replica("a", store, election => election.Services.AddSingleton<IConfiguration>(configuration));
        await replica.StartAsync();
        var random = new Random(1);

        for (var save = 0; save < Saves; save++)
        {
            var standby = save % 2 == 0;
            await SaveSlowlyAsync(path, $$"""{ "AspireElection": { "Standby": "{{standby}}" } }""", random);
            await Poll.UntilAsync(() => replica.Node.Standby == standby, $"save {save} is applied");
        }

        Assert.True(failedReloads >= Saves, $"Only {failedReloads} reloads have read an incomplete file.");
        Assert.DoesNotContain(replica.Log, line => line.Contains("remain in effect", StringComparison.Ordinal));
    }

    /// <summary>The pauses vary around the 250 ms for which .NET waits before it reads a changed file.</summary>
    private static async Task SaveSlowlyAsync(string path, string text, Random random)
    {
        await using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0);
        foreach (var piece in Encoding.UTF8.GetBytes(text).Chunk(PieceLength))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(100, 600)));
            await file.WriteAsync(piece);
        }
    }
}
