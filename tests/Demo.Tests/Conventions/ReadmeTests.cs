using System.Diagnostics;
using System.Reflection;
using System.Text.RegularExpressions;
using AspireElection.Tests.Workers;

namespace AspireElection.Tests.Conventions;

/// <summary>Compiles the whole programs in the README and in <c>docs/</c>, and runs several.</summary>
[Suite(TestSuite.Slow)]
public sealed class ReadmeTests
{
    public static IEnumerable<object[]> All =>
        from page in Manual.Pages
        from number in Enumerable.Range(0, Programs(page).Count)
        select new object[] { page, number };

    [Theory]
    [MemberData(nameof(All))]
    public void Every_CSharp_example_in_the_docs_compiles(string page, int number)
    {
        using var assembly = new MemoryStream();
        Assert.Empty(ExampleCompiler.Compile($"shown-{number}", Programs(page)[number], assembly));
    }

    [Fact]
    public Task The_readme_example_becomes_leader_runs_its_job_and_exits_on_SIGTERM() =>
        RunAsync("README.md", 0, async running =>
        {
            await Wait.UntilAsync(
                () =>
                    running.Output.Any(line =>
                        Regex.IsMatch(line, "^Only the leader says this. Its fencing token is [0-9]+[.]$")),
                "the job has run",
                within: WorkerProcess.StartTimeout);
            await AssertExitsOnSigtermAsync(running);
        });

    [Fact]
    public Task The_documented_example_without_a_host_becomes_leader_and_resigns() =>
        RunAsync(
            "docs/guides/getting-started.md",
            Programs("docs/guides/getting-started.md")
                .FindIndex(files => files[0].Contains("new Candidate(", StringComparison.Ordinal)),
            async running =>
            {
                Assert.Equal(0, await running.WaitForExitAsync());
                Assert.Empty(running.Errors);
                // Callbacks run concurrently with the example's own output, so the order of the lines is not fixed.
                Assert.Contains(running.Output, line => Regex.IsMatch(line, "^Became leader with token [0-9]+$"));
                Assert.Contains("node-1 leads", running.Output);
                Assert.Contains("Leader, led by node-1, alive: 1", running.Output);
                Assert.Contains("Lost leadership: Resigned", running.Output);
            });

    [Fact]
    public async Task The_examples_of_the_testing_guide_print_what_their_comments_say()
    {
        foreach (var example in Programs("docs/guides/testing.md").Select(files => files[0]))
        {
            var test = Regex.Replace(
                example, @"Console\.WriteLine\((.*)\); +// (\w+)", """Xunit.Assert.Equal("$2", "" + $1); //""");
            Assert.NotEqual(example, test);
            test = $"extern alias WebApp;\n{test.Replace("<Program>", "<WebApp::Program>", StringComparison.Ordinal)}";
            using var assembly = new MemoryStream();
            Assert.Empty(ExampleCompiler.Compile("example", [test], assembly));

            await Task.Run(() => Assembly.Load(assembly.ToArray()).EntryPoint!.Invoke(null, [Array.Empty<string>()]))
                .WaitAsync(TimeSpan.FromMinutes(1));
        }
    }

    private static async Task AssertExitsOnSigtermAsync(WorkerProcess example)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The example runs, but Windows has no SIGTERM to stop it with.");
        example.Stop();
        Assert.Equal(0, await example.WaitForExitAsync());
    }

    private static async Task RunAsync(string page, int number, Func<WorkerProcess, Task> verify)
    {
        Assert.SkipWhen(
            WorkerProcess.IsSelfContained, "Requires the dotnet host, which a self-contained build does not have.");
        // The compiled example is written next to its dependencies, so that the runtime finds them.
        var program = Path.Combine(
            AppContext.BaseDirectory, $"shown-{Environment.ProcessId}-{Path.GetFileNameWithoutExtension(page)}.dll");
        using var folder = new LockFolder();
        try
        {
            var name = Path.GetFileNameWithoutExtension(program);
            await using (var file = File.Create(program))
                Assert.Empty(ExampleCompiler.Compile(name, Programs(page)[number], file));
            var configuration = Path.Combine(AppContext.BaseDirectory, "Workers.runtimeconfig.json");
            var info = new ProcessStartInfo(
                "dotnet", $"exec --runtimeconfig \"{configuration}\" \"{program}\" --urls http://127.0.0.1:0")
            { WorkingDirectory = folder.Path };
            await using var running = new WorkerProcess(info, folder.AsTempDirectory);
            await verify(running);
        }
        finally
        {
            File.Delete(program);
        }
    }

    /// <summary>Returns the source files of each program on a page. Its named files form one program.</summary>
    private static List<string[]> Programs(string page)
    {
        var blocks = CodeBlocks.Read(page, "csharp").ToLookup(block => CodeBlocks.FileName(block) is not null);
        string[][] programs = [.. blocks[false].Select(block => new[] { block }), [.. blocks[true]]];
        return [.. programs.Where(files => files.Length > 0)];
    }
}
