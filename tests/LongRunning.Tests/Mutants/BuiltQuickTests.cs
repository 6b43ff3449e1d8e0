namespace AspireElection.Tests.Mutants;

/// <summary>A fixture that builds the library's quick tests, which the mutants load from their output folder.</summary>
public sealed class BuiltQuickTests : IAsyncLifetime
{
    public async ValueTask InitializeAsync() => await QuickTests.BuildAsync("Election.Tests");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
