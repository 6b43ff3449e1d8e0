namespace AspireElection.Tests.Packages;

/// <summary>Builds and runs <c>tests/Libraries</c>, which is not in the solution.</summary>
[Collection(SdkCommands.Name)]
public sealed class LibraryCompatibilityTests
{
    [Fact]
    public Task Quartz_4_Hangfire_Coravel_and_MassTransit_behave_as_documented() => RunAsync(quartz: 4);

    [Fact]
    public Task Quartz_3_behaves_as_documented() => RunAsync(quartz: 3);

    /// <summary>The command fails if it finds no test. With these variables, it leaves no build server.</summary>
    private static Task<string> RunAsync(int quartz) =>
        Command.SucceedAsync(
            "dotnet",
            ["test", "tests/Libraries", "-c", Command.Configuration, $"-p:Quartz={quartz}", "--fail-skips", "on"],
            ("MSBUILDDISABLENODEREUSE", "1"),
            ("UseSharedCompilation", "false"));
}
