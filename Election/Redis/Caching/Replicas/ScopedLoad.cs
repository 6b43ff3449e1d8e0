using Microsoft.Extensions.DependencyInjection;

namespace AspireElection.Caching;

/// <summary>Calls the loader in a new scope, and returns only a value that readers can use after that scope.</summary>
internal sealed class ScopedLoad<T>(CacheContext<T> cache, IServiceScopeFactory scopes)
{
    /// <summary>Returns the loader's own instance, unless that has a query which ends with the scope.</summary>
    public async Task<T> LoadAsync(CancellationToken cancellationToken)
    {
        T value;
        await using (var scope = scopes.CreateAsyncScope())
            value = await cache.Definition.LoadAsync(scope.ServiceProvider, cancellationToken);

        try
        {
            cache.Json.ThrowIfUnreadable(value);
            return value;
        }
        catch (InvalidOperationException unreadable) when (unreadable.InnerException is ObjectDisposedException)
        {
            // The value has a deferred query whose scope has been disposed, so it can no longer be read. A second load
            // encodes the value while its scope is open, which runs that query and gives readers a parsed copy.
            return (await LoadEncodedAsync(cancellationToken)).Served;
        }
    }

    /// <summary>Encodes the value inside the scope, in which a deferred query can still run.</summary>
    public async Task<EncodedValue<T>> LoadEncodedAsync(CancellationToken cancellationToken)
    {
        EncodedValue<T> encoded;
        await using (var scope = scopes.CreateAsyncScope())
            encoded = cache.Json.Encode(await cache.Definition.LoadAsync(scope.ServiceProvider, cancellationToken));

        if (encoded.Difference is not null)
            cache.Json.ThrowIfUnreadable(encoded.Served);

        return encoded;
    }
}
