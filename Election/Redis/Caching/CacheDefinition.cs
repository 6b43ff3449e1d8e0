using System.Text.Json;
using AspireElection.Jobs;
using AspireElection.Stores;

namespace AspireElection.Caching;

/// <summary>The arguments of a cache's registration, and the durations that follow from them.</summary>
/// <remarks>A project that only reads the cache has no <see cref="Load"/>.</remarks>
internal sealed record CacheDefinition<T>(
    string Election,
    string Name,
    TimeSpan Period,
    Func<IServiceProvider, CancellationToken, Task<T>>? Load,
    CacheWarmingOptions<T> Options)
{
    public static TimeSpan MaxPeriod => TimeSpan.FromDays(365);

    public TimeSpan MaxAge => Options.MaxAge ?? TimeSpan.FromMinutes(Math.Max(Period.TotalMinutes * 6, 5));

    public bool HasLoader => Load is not null;

    /// <summary>The age up to which a shared value is served. By default, a reader leaves that to the writer.</summary>
    public TimeSpan SharedMaxAge => HasLoader ? MaxAge : Options.MaxAge ?? MaxPeriod * 10;

    /// <summary>A load that hangs would otherwise prevent all later ones.</summary>
    /// <remarks>A timer accepts at most 49 days.</remarks>
    public TimeSpan TimeLimit => Options.Retry?.TimeLimit ?? (MaxAge.TotalDays < 49 ? MaxAge : TimeSpan.FromDays(49));

    /// <summary>The job's policy. An invalid maximum age is left to <see cref="Validate"/>.</summary>
    public JobRetry? Retry =>
        TimeLimit > TimeSpan.Zero ? (Options.Retry ?? JobRetry.Default) with { TimeLimit = TimeLimit } : null;

    public string ReadTimeoutText =>
        FormattableString.Invariant($"the cache's ReadTimeout of {Options.ReadTimeout.TotalSeconds:0.###} s");

    /// <summary>How often a replica checks for a newer value.</summary>
    public TimeSpan CheckInterval => TimeSpan.FromSeconds(Math.Clamp(Period.TotalSeconds / 10, 1, 60));

    public async Task<T> LoadAsync(IServiceProvider scope, CancellationToken cancellationToken) =>
        await Load!(scope, cancellationToken) ?? throw new InvalidOperationException(
            $"The loader of the cache '{Name}' returned null. Return an empty value, or throw to keep the last one.");

    public void Validate() => StoreOptionsErrors.ThrowIfAny<CacheWarmingOptions<T>>(Election, FindProblems());

    private IEnumerable<string> FindProblems()
    {
        var ofCache = $"of the cache '{Name}'";
        if (MaxAge < Period * 2 || MaxAge > MaxPeriod * 10)
            yield return $"{nameof(MaxAge)} {ofCache} is {MaxAge}; allowed: two periods ({Period * 2}) to ten years";

        var timeout = Options.ReadTimeout;
        if (timeout <= TimeSpan.Zero || timeout > TimeSpan.FromDays(1))
            yield return $"{nameof(Options.ReadTimeout)} {ofCache} is {timeout}; allowed: above zero, up to one day";

        if (KeyPrefixes.FindProblem(Options.KeyPrefix ?? "") is { } problem)
            yield return $"{nameof(Options.KeyPrefix)} {ofCache} {problem}";

        if (Options.JsonTypeInfo is null && !JsonSerializer.IsReflectionEnabledByDefault)
        {
            yield return $"{nameof(Options.JsonTypeInfo)} {ofCache} is not set, but this application cannot " +
                "serialize by reflection; set it from a JsonSerializerContext";
        }
    }
}
