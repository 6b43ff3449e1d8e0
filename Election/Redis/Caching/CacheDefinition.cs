using System.Text.Json;
using AspireElection.Stores;

namespace AspireElection.Caching;

/// <summary>The arguments of one call to <c>AddCacheWarming</c>, and the durations that follow from them.</summary>
internal sealed record CacheDefinition<T>(
    string Election,
    string Name,
    TimeSpan Period,
    Func<IServiceProvider, CancellationToken, Task<T>> Load,
    CacheWarmingOptions<T> Options)
{
    public static TimeSpan MaxPeriod => TimeSpan.FromDays(365);

    public TimeSpan MaxAge => Options.MaxAge ?? TimeSpan.FromMinutes(Math.Max(Period.TotalMinutes * 6, 5));

    /// <summary>How often a replica checks for a newer value.</summary>
    public TimeSpan CheckInterval => TimeSpan.FromSeconds(Math.Clamp(Period.TotalSeconds / 10, 1, 60));

    public async Task<T> LoadAsync(IServiceProvider scope, CancellationToken cancellationToken) =>
        await Load(scope, cancellationToken) ?? throw new InvalidOperationException(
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
