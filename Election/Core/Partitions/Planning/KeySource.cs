using System.Globalization;
using System.Text;
using AspireElection.Migrations;
using AspireElection.Stores;
using AspireElection.Telemetry;
using AspireElection.Timing;
using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Partitions;

/// <summary>The result of one call of the key source: either keys or an error.</summary>
internal sealed record KeyList(IReadOnlyDictionary<string, PartitionKey>? Keys, string? Error);

/// <summary>The latest result of the key source, with the time at which its latest call began.</summary>
internal sealed record KeyCall(KeyList List, DateTimeOffset StartedAt);

/// <summary>Calls the application's key source during one term of the planning election.</summary>
internal sealed class KeySource(PartitionService service, Action onChanged)
{
    public const int MaxKeyLength = 1024;

    /// <summary>The most characters of all keys as JSON, which keeps the plan within every store's limit.</summary>
    public const int MaxTotalLength = 512 * 1024;

    /// <summary>The most entries of a list, counting duplicates.</summary>
    public const int MaxListed = 1_000_000;

    /// <summary>The most characters that the plan needs for the beginning or the end of a key.</summary>
    private const int TimeLength = 14;

    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    private volatile KeyCall? _latest;
    private long _succeededAt = service.Context.Clock.GetTimestamp();

    /// <summary>Null until the first call has ended.</summary>
    public KeyCall? Latest => _latest;

    /// <summary>Whether all calls have failed for a refresh period plus a lease duration.</summary>
    public bool KeepsFailing => _latest?.List.Error is not null &&
        Context.Clock.GetElapsedTime(Volatile.Read(ref _succeededAt)) >
        service.Times.KeyRefreshPeriod + service.Times.LeaseDuration;

    private ElectionContext Context => service.Context;

    /// <summary>Gives the source of a step's tenants the scopes, limits and checks of a partitions' source.</summary>
    public static TenantSource OfTenants(
        IServiceProvider services, Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> source)
    {
        var scoped = InScope(services, source);
        return async (node, onCalled, token) =>
            (await CallAsync(scoped, MaxListed, node, onCalled, token)).Keys.ToHashSet();
    }

    /// <summary>Gives each call of the application's function a separate scope.</summary>
    public static Func<CancellationToken, Task<IEnumerable<PartitionKey>>> InScope(
        IServiceProvider services, Func<IServiceProvider, CancellationToken, Task<IEnumerable<PartitionKey>>> source)
    {
        var scopes = services.GetRequiredService<IServiceScopeFactory>();
        return async cancellationToken =>
        {
            await using var scope = scopes.CreateAsyncScope();
            // The result may be a query, which has to run before its scope is disposed.
            var keys = await source(scope.ServiceProvider, cancellationToken);
            return keys?.Take(MaxListed + 1).ToList()!;
        };
    }

    /// <summary>Calls the key source once. The time limit applies even if it ignores its cancellation token.</summary>
    /// <param name="definition">Work that has a key source.</param>
    /// <param name="maxKeys">The most keys that it may return.</param>
    /// <param name="context">The context of the main election.</param>
    /// <param name="onCalled">Receives the call, which may outlast this method.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public static async Task<Dictionary<string, PartitionKey>> ListAsync(
        PartitionDefinition definition,
        int maxKeys,
        ElectionContext context,
        Action<Task>? onCalled,
        CancellationToken cancellationToken)
    {
        var keys = await CallAsync(definition.ListKeys!, maxKeys, context, onCalled, cancellationToken);
        var now = (StoreCapabilities.Of(context.Store).JobClock ?? context.Clock).GetUtcNow();
        return definition.TracksListings ? keys : keys.Where(key => key.Value.Includes(now)).ToDictionary();
    }

    /// <summary>Like <see cref="ListAsync"/>, but returns all keys, whatever their times.</summary>
    public static async Task<Dictionary<string, PartitionKey>> CallAsync(
        Func<CancellationToken, Task<IEnumerable<PartitionKey>>> source,
        int maxKeys,
        ElectionContext context,
        Action<Task>? onCalled,
        CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(TimeLimit, context.Clock);
        using var isolated = context.Threads.Isolate(cancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(isolated.Token, timeout.Token);
        var token = limit.Token;
        Dictionary<string, PartitionKey>? keys = null;
        var call = context.Threads.StartLongRunning(async () => keys = Validate(await source(token), maxKeys));
        onCalled?.Invoke(call);
        try
        {
            await new ValueTask(context.Threads.Track(call))
                .WithTimeout(Timeout.InfiniteTimeSpan, context.Clock, token);
            return keys!;
        }
        catch (Exception exception) when (timeout.IsCancellationRequested)
        {
            throw new TimeoutException("it did not return within 30 s", exception);
        }
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var call = Task.CompletedTask;
            var startedAt = service.Work.Clock.GetUtcNow();
            try
            {
                var keys = await ListAsync(
                    service.Definition, service.KeyLimit, Context, started => call = started, stopping);
                Volatile.Write(ref _succeededAt, Context.Clock.GetTimestamp());
                Publish(new KeyList(keys, Error: null), startedAt, exception: null);
            }
            catch (Exception exception) when (!stopping.IsCancellationRequested)
            {
                Publish(new KeyList(null, UntrustedText.Line(exception.Message)), startedAt, exception);
            }
            catch (Exception)
            {
                return;
            }

            // A call that ignores its cancellation token is not overlapped by another.
            await call.CompletesWithinAsync(Timeout.InfiniteTimeSpan, Context.Clock, stopping);
            await Context.Clock.PauseAsync(service.Times.KeyRefreshPeriod, stopping);
        }
    }

    private void Publish(KeyList list, DateTimeOffset startedAt, Exception? exception)
    {
        var previous = _latest?.List;
        var isUnchanged = list.Keys is { } keys
            ? previous?.Keys?.Count == keys.Count && keys.All(previous.Keys.Contains)
            : previous?.Error == list.Error;
        _latest = new(isUnchanged ? previous! : list, startedAt);
        if (isUnchanged)
            return;

        onChanged();
        if (exception is not null && previous?.Error is null)
            PartitionLog.KeySourceFailed(Context.Logger, Context.Election, service.Name, exception);
    }

    /// <summary>Stops at the first key past a limit, so that an endless sequence is refused too.</summary>
    private static Dictionary<string, PartitionKey> Validate(IEnumerable<PartitionKey?>? listed, int max)
    {
        Dictionary<string, PartitionKey> keys = [];
        HashSet<KeySettings> settings = [];
        var totalLength = 0;
        var count = 0;
        foreach (var entry in listed ?? throw Refuse($"it returned null instead of a list"))
        {
            if (entry?.Key is not { } key)
                throw Refuse($"it returned null as a key");
            if (key.Length > MaxKeyLength)
                throw Refuse($"it returned a key of {key.Length} characters; allowed: at most {MaxKeyLength}");
            if (Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(key)) != key)
                throw Refuse($"it returned a key with half of a surrogate pair, which cannot be stored as text");
            var stored = entry.Normalize();
            if (keys.TryAdd(key, stored))
                totalLength += LengthOf(stored, settings);
            else if (keys[key] != stored)
                throw Refuse($"it returned the key '{UntrustedText.Line(key)}' twice, with different settings");

            count++;
            if (keys.Count > max || count > MaxListed)
                throw Refuse($"it returned more keys than the {max} that fit in this store; use a fixed count instead");
            if (totalLength > MaxTotalLength)
                throw Refuse($"its keys exceed {MaxTotalLength / 1024} KiB as JSON; use shorter keys, such as IDs");
        }

        return keys;
    }

    /// <summary>Returns the characters that a key adds to the plan and its supplement.</summary>
    private static int LengthOf(PartitionKey key, HashSet<KeySettings> counted)
    {
        var length = PlanFormat.LengthOf(key.Key) + (key is { Begins: null, Ends: null } ? 0 : 2 * TimeLength);
        var settings = new KeySettings(key.TimeZone, key.IsPaused);
        if (settings == default)
            return length;

        var groupLength = counted.Add(settings) ? SupplementFormat.LengthOf(settings) : 0;
        return length + SupplementFormat.LengthOfMember(key.Key) + groupLength;
    }

    private static InvalidOperationException Refuse(FormattableString reason) =>
        new(reason.ToString(CultureInfo.InvariantCulture));
}
