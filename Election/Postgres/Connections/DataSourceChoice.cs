using System.Diagnostics;
using Npgsql;

namespace AspireElection.Stores.Postgres;

/// <summary>
/// The data source of a store. If the server refuses its login, the host's data source for the same database replaces
/// it: on Azure, only that one has a token. The choice is final, because the two may have different schemas.
/// </summary>
/// <param name="configured">The data source that is used if it can log in.</param>
/// <param name="findHostSource">Resolves the host's data source. Null if it must not be used.</param>
internal sealed class DataSourceChoice(NpgsqlDataSource configured, Func<NpgsqlDataSource>? findHostSource = null)
{
    private static readonly string[] CredentialVariables = ["PGPASSWORD", "PGPASSFILE", "PGSSLCERT"];

    private NpgsqlDataSource? _chosen = findHostSource is null ? configured : null;

    /// <summary>Called once if the host's data source is chosen.</summary>
    public Action? OnReplaced { get; init; }

    /// <summary>Where the connection string was configured, or null if the application created the source.</summary>
    public string? Setting { get; init; }

    public NpgsqlDataSource Current => Volatile.Read(ref _chosen) ?? configured;

    /// <summary>Such a login may be refused only briefly, while other replicas keep using it.</summary>
    public static bool HasCredentials(NpgsqlConnectionStringBuilder settings) =>
        new[] { settings.Password, settings.Passfile, settings.SslCertificate }
            .Concat(CredentialVariables.Select(Environment.GetEnvironmentVariable))
            .Any(value => !string.IsNullOrEmpty(value));

    /// <summary>Makes <see cref="Current"/> final, or throws the error that prevents the choice.</summary>
    public async ValueTask ChooseAsync(LoginThrottle logins, CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _chosen) is not null)
            return;

        var choice = await logins.RunAsync(() => LogInAsync(cancellationToken));
        if (Interlocked.CompareExchange(ref _chosen, choice, null) is null && choice != configured)
            OnReplaced?.Invoke();
    }

    private async Task<NpgsqlDataSource> LogInAsync(CancellationToken cancellationToken)
    {
        using var untraced = Untraced.StartRequest();
        try
        {
            await using var connection = await configured.OpenConnectionAsync(cancellationToken);
        }
        catch (PostgresException missing) when (missing.SqlState == PostgresErrorCodes.InvalidCatalogName)
        {
            // The server looks for the database only after it has accepted the login.
        }
        catch (NpgsqlException refused) when (PostgresLogin.IsRefused(refused))
        {
            // A timer that the application's factory starts would otherwise inherit the untraced scope.
            Activity.Current = null;
            var host = PostgresConnectionString.FromApplication(findHostSource!);
            if (IsSameDatabase(new(host.ConnectionString)))
                return host;
            throw;
        }

        return configured;
    }

    /// <summary>The default database is named after the user, and the host may take that name from its token.</summary>
    private bool IsSameDatabase(NpgsqlConnectionStringBuilder host)
    {
        var named = new NpgsqlConnectionStringBuilder(configured.ConnectionString);
        return ServersOf(named).SetEquals(ServersOf(host)) &&
            (named.Username ?? host.Username) == host.Username &&
            (named.SearchPath ?? host.SearchPath) == host.SearchPath &&
            (named.Database ?? host.Username) == (host.Database ?? host.Username);
    }

    private static HashSet<string> ServersOf(NpgsqlConnectionStringBuilder settings) =>
        (settings.Host ?? "").Split(',', StringSplitOptions.TrimEntries)
        .Select(server => server.Count(c => c == ':') == 1 ? server : $"{server}:{settings.Port}")
        .ToHashSet(StringComparer.OrdinalIgnoreCase);
}
