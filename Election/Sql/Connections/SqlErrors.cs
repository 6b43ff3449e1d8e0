using System.Data.Common;

namespace AspireElection.Stores.Sql;

/// <summary>Creates the store's errors, each with the server, the cause and the remedy.</summary>
internal sealed class SqlErrors(SqlTarget target, TableName table)
{
    private const string PoolAdvice =
        "if the application has exhausted its connection pool, give the election a separate one, for example with " +
        "another Application Name in its connection string";

    private bool IsSqlite => target.Dialect.Kind == SqlDialect.Sqlite;

    private string GrantCaveat => target.Dialect.Kind == SqlDialect.MySql
        ? " (after a grant on the whole database, restart the application)"
        : string.Empty;

    private string LockAdvice => IsSqlite
        ? "SQLite has one writer at a time, so give the election a separate database file"
        : $"check the server's load, the network, and whether a transaction has locked {table}";

    public StoreUnavailableException TimedOut(bool isOpening) => Create(
        isOpening
            ? $"no connection could be opened in time; check the server and the network, and {PoolAdvice}"
            : $"a statement did not complete in time; {LockAdvice}",
        new TimeoutException());

    public StoreUnavailableException AutocommitIsOff() => Create(
        "a session started without autocommit, so its writes would never be committed; turn autocommit on for the " +
        "election's connections (on MySQL, check init_connect; on SQL Server, turn IMPLICIT_TRANSACTIONS off)");

    /// <summary>The node would find no leader in the other table, and elect a second one.</summary>
    public StoreUnavailableException Moved(string from, string to) => Create(
        UntrustedText.Line($"a connection leads to {to} instead of {from}") +
        "; an election needs one database and schema, so give it connections that do not depend on a tenant, or " +
        "restart all replicas if it has moved");

    public StoreUnavailableException Translate(Exception exception)
    {
        var failure = exception is DbException database ? target.Dialect.Classify(database) : SqlFailure.Other;
        var found = UntrustedText.Line(exception.Message.ReplaceLineEndings(" ")).TrimEnd('.', ' ');
        var remedy = failure switch
        {
            SqlFailure.LoginFailed when PostgresLogin.IsPasswordMissing(exception) =>
                "set one in the connection string or, if the application signs in with a token, pass its " +
                "NpgsqlDataSource to UseSql, or call UseDbContext",
            SqlFailure.LoginFailed => "check the user, the password and the database in the connection string",
            SqlFailure.MissingDatabase when IsSqlite => "check that the file's folder exists and is writable",
            SqlFailure.MissingDatabase =>
                "create the database and grant the user access, or correct its name in the connection string",
            SqlFailure.ReadOnly when IsSqlite => "the election needs write access to the file and its folder",
            SqlFailure.ReadOnly => "the database is read-only, and an election needs to write; connect to the primary",
            SqlFailure.PermissionDenied or SqlFailure.MissingTable =>
                $"grant the user SELECT, INSERT and UPDATE on {table}{GrantCaveat}, and if that table does not " +
                $"exist, have an administrator run: {target.Dialect.CreateRecordsTable(table)}",
            SqlFailure.Locked => LockAdvice,
            _ when found.Contains("pool", StringComparison.OrdinalIgnoreCase) => PoolAdvice,
            _ => "check the server, the network and the connection string",
        };
        var isDenied = failure is SqlFailure.LoginFailed or SqlFailure.PermissionDenied;
        // A server reports a missing database only after the login, so the host and the user are real names.
        var quotesOnlyRealNames = failure is SqlFailure.MissingDatabase && !DoubtfulAddress.IsName(found);
        if (!target.IsDoubtful || quotesOnlyRealNames)
            return Create($"{found}; {remedy}", exception, isDenied);

        return Create(
            $"{exception.GetType().Name}; {remedy}; the connection string must have the form keyword=value;…",
            DoubtfulAddress.Conceal(exception),
            isDenied);
    }

    private StoreUnavailableException Create(string problem, Exception? cause = null, bool isDenied = false) =>
        new($"{SqlStore.Kind} ({target.Description}): {problem}", cause) { IsDenied = isDenied };
}
