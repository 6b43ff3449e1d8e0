using Etcdserverpb;
using Grpc.Core;

namespace AspireElection.Stores.Etcd;

/// <summary>The server refused the user, not a request.</summary>
internal sealed class LoginRefusedException(RpcException refusal) : RpcException(refusal.Status);

/// <summary>The token that stands for user and password; renewed when the server does not know it any more.</summary>
internal sealed class EtcdSession(EtcdOptions options) : IDisposable
{
    private readonly SemaphoreSlim _one = new(1);
    private string? _token;

    /// <summary>Sends a request with the token, and once more with a new one where the token may be why it was refused.</summary>
    public async Task<T> AskAsync<T>(EtcdConnection connection, Func<EtcdConnection, CallOptions, Task<T>> request, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var token = await TokenAsync(connection, cancellationToken);
            try
            {
                return await request(connection, Head(token, cancellationToken));
            }
            // A token from before a change of users is an invalid argument.
            catch (RpcException refused) when (attempt == 1 && token is not null && refused.StatusCode is StatusCode.Unauthenticated or StatusCode.InvalidArgument)
            {
                Interlocked.CompareExchange(ref _token, null, token);
            }
        }
    }

    /// <summary>A watch is refused for an old token with an answer that is no refusal.</summary>
    public void Forget() => Volatile.Write(ref _token, null);

    public void Dispose() => _one.Dispose();

    private static CallOptions Head(string? token, CancellationToken cancellationToken)
    {
        // Refused at once by a member that is cut off from the others, instead of hanging there.
        var head = new Metadata { { "hasleader", "true" } };
        if (token is not null)
            head.Add("token", token);
        return new CallOptions(head, cancellationToken: cancellationToken);
    }

    /// <summary>Null where there is no user.</summary>
    private async ValueTask<string?> TokenAsync(EtcdConnection connection, CancellationToken cancellationToken)
    {
        if (options.Username is null)
            return null;
        if (Volatile.Read(ref _token) is { } known)
            return known;
        // One for all: each costs the server a slow hash, and after its restart every request wants one.
        await _one.WaitAsync(cancellationToken);
        try
        {
            if (Volatile.Read(ref _token) is { } renewed)
                return renewed;
            var login = new AuthenticateRequest { Name = options.Username, Password = options.Password ?? string.Empty };
            var token = (await connection.Users.AuthenticateAsync(login, Head(null, cancellationToken))).Token;
            Volatile.Write(ref _token, token);
            return token;
        }
        catch (RpcException refused) when (refused.StatusCode is StatusCode.InvalidArgument or StatusCode.FailedPrecondition)
        {
            throw new LoginRefusedException(refused);
        }
        finally
        {
            _one.Release();
        }
    }
}
