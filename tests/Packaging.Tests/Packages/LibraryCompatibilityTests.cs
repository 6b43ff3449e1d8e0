namespace AspireElection.Tests.Packages;

/// <summary>Builds and runs <c>tests/Libraries</c>, which is not in the solution.</summary>
[Collection(SdkCommands.Name)]
public sealed class LibraryCompatibilityTests
{
    [Fact]
    public Task Quartz_4_Hangfire_Coravel_and_MassTransit_behave_as_documented() => RunAsync(quartz: 4);

    [Fact]
    public Task Quartz_3_behaves_as_documented() => RunAsync(quartz: 3);

    private static async Task RunAsync(int quartz)
    {
        var output = await Command.SucceedAsync(
            "dotnet",
            ["test", "tests/Libraries", "-c", Command.Configuration, $"-p:Quartz={quartz}", "--disable-build-servers"],
            ("DOTNET_CLI_UI_LANGUAGE", "en"));

        // The command also succeeds if it finds no test.
        Assert.Matches(@"Passed! +- Failed: +0, Passed: +[1-9]\d*, Skipped: +0,", output);
    }
}
