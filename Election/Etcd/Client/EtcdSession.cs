using AspireElection.Timing;
using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>The server rejected the user name or the password.</summary>
internal sealed class LoginRefusedException(RpcException refusal) : RpcException(refusal.Status);

/// <summary>
/// Authenticates etcd requests. It logs in again when the server rejects a request's auth token or the lack of one, so
/// a node keeps working when its auth token expires and when authentication is enabled or disabled.
/// </summary>
internal sealed class EtcdSession(EtcdOptions options) : IDisposable
{
    /// <summary>
    /// Allows for etcd authentication being enabled or disabled again between a login and the request that follows it.
    /// </summary>
    private const int MaxAttempts = 3;

    private readonly SemaphoreSlim _loggingIn = new(1);
    private readonly LoginThrottle _throttle = new(exception => exception is LoginRefusedException, BootClock.Instance);
    private Login? _login;

    /// <summary>Sends a request, and repeats it after a new login if its credentials may be outdated.</summary>
    public async Task<T> SendAsync<T>(
        EtcdConnection connection,
        Func<EtcdConnection, CallOptions, Task<T>> request,
        CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        if (options.Username is null)
            return await request(connection, Headers(null, cancellationToken));
        for (var attempt = 1; ; attempt++)
        {
            var login = Volatile.Read(ref _login) ?? await LogInAsync(connection, cancellationToken);
            try
            {
                return await request(connection, Headers(login.Token, cancellationToken));
            }
            catch (RpcException refusal) when (attempt < MaxAttempts && MayBeOutdated(login, refusal))
            {
                Interlocked.CompareExchange(ref _login, null, login);
            }
        }
    }

    public void Dispose() => _loggingIn.Dispose();

    private static bool MayBeOutdated(Login login, RpcException refusal) => refusal.StatusCode switch
    {
        StatusCode.Unauthenticated => true,
        // The auth token is missing, or predates a change of etcd users or roles.
        StatusCode.InvalidArgument => EtcdMessages.IsAboutCredentials(refusal.Status.Detail),
        // Without an auth token, etcd uses the name in the client certificate. Older etcd versions also report every
        // watch with invalid credentials as "permission denied".
        StatusCode.PermissionDenied => login.Token is null || refusal is WatchRefusedException,
        _ => false,
    };

    private static CallOptions Headers(string? token, CancellationToken cancellationToken)
    {
        // With the hasleader header, an etcd member that is partitioned from the others refuses the request immediately
        // instead of blocking.
        var headers = new Metadata { { "hasleader", "true" } };
        if (token is not null)
            headers.Add("token", token);
        return new CallOptions(headers, cancellationToken: cancellationToken);
    }

    private async ValueTask<Login> LogInAsync(EtcdConnection connection, CancellationToken cancellationToken)
    {
        // Concurrent requests share one login, because each one costs the server a slow password hash.
        await _loggingIn.WaitAsync(cancellationToken);
        try
        {
            var login = Volatile.Read(ref _login) ??
                new Login(await _throttle.RunAsync(() => AuthenticateAsync(connection, cancellationToken)));
            Volatile.Write(ref _login, login);
            return login;
        }
        finally
        {
            _loggingIn.Release();
        }
    }

    private async Task<string?> AuthenticateAsync(EtcdConnection connection, CancellationToken cancellationToken)
    {
        try
        {
            var request = new AuthenticateRequest { Name = options.Username, Password = options.Password ?? "" };
            return (await connection.Users.AuthenticateAsync(request, Headers(null, cancellationToken))).Token;
        }
        catch (RpcException refusal) when (EtcdMessages.IsAuthenticationDisabled(refusal.Status.Detail))
        {
            return null;
        }
        catch (RpcException refusal) when (refusal.StatusCode is StatusCode.InvalidArgument)
        {
            throw new LoginRefusedException(refusal);
        }
    }

    /// <summary>The result of a login. The auth token is null if authentication was disabled at that time.</summary>
    private sealed class Login(string? token)
    {
        public string? Token => token;
    }
}
