using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Migrations;

/// <summary>Migrations that a service of the host applies, such as a <c>DbContext</c>.</summary>
internal sealed class ServiceMigrationStep<TService>(
    IServiceScopeFactory scopes, Func<TService, CancellationToken, Task> migrate, string? version) : IMigrationStep
    where TService : notnull
{
    public string Name => typeof(TService).Name;

    public string Version { get; } =
        version ?? $"{typeof(TService).Module.ModuleVersionId:n}{migrate.Method.Module.ModuleVersionId:n}";

    public string? VersionedName => version is null ? null : typeof(TService).ToString();

    public string? GivenName { get; init; }

    public IStepTable? Table { get; init; }

    public string? SkipReason => null;

    public bool RunsAtEachStart => version is null;

    public Task<bool> IsUpToDateAsync(CancellationToken cancellationToken) => Task.FromResult(true);

    public async Task RunAsync(JobContext context, CancellationToken cancellationToken)
    {
        await using var scope = scopes.CreateAsyncScope();
        await NestedTask.AwaitAsync(migrate(scope.ServiceProvider.GetRequiredService<TService>(), cancellationToken));
    }
}
