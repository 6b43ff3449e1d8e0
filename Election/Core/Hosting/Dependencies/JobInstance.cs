using AspireElection.Jobs;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Hosting;

/// <summary>An instance of a job class, and the scope from which it was resolved.</summary>
internal sealed class JobInstance(AsyncServiceScope scope, ResolvedJob resolved) : IAsyncDisposable
{
    public ILeaderJob Job => resolved.Job;

    public IServiceProvider Services => scope.ServiceProvider;

    public async ValueTask DisposeAsync()
    {
        await using (scope)
            await new Disposal(resolved.IsOwned ? Job : null).DisposeAsync();
    }
}

/// <param name="Job">The application's object.</param>
/// <param name="IsOwned">Whether it must be disposed after its use, because no container tracks it.</param>
internal sealed record ResolvedJob(ILeaderJob Job, bool IsOwned);
