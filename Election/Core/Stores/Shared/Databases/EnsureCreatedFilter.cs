using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using System.Reflection;

namespace AspireElection.Stores;

/// <summary>
/// Hides a store's tables from EF Core's <c>EnsureCreated</c>, which creates nothing and succeeds if the database has
/// any table. The election creates its tables first, because a migration step needs a lease.
/// </summary>
/// <remarks>
/// An application can use EF Core without the library's package for it, and call that method on any context. The filter
/// therefore uses EF Core's diagnostic events, which need neither a reference nor a registration.
/// </remarks>
internal sealed class EnsureCreatedFilter : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const string Source = "Microsoft.EntityFrameworkCore";
    private const string Executing = $"{Source}.Database.Command.CommandExecuting";
    private const string CountsTables = "SELECT CASE WHEN COUNT(*) = 0 THEN FALSE ELSE TRUE END";

    /// <summary>The queries of the providers for PostgreSQL, MySQL, SQL Server and SQLite.</summary>
    private static readonly TableQuery[] Queries =
    [
        new(CountsTables, "cls.relkind IN ('r', 'v', 'm', 'f', 'p')", "cls.relname"),
        new(CountsTables, "table_type = 'BASE TABLE'", "table_name"),
        new("IF EXISTS", "[o].[is_ms_shipped] = 0", "[o].[name]"),
        new("SELECT COUNT(*) FROM \"sqlite_master\"", "\"rootpage\" IS NOT NULL", "\"name\""),
    ];

    private static readonly ConcurrentDictionary<string, bool> Hidden = [];

    private static readonly Lazy<IDisposable> Subscription =
        new(() => DiagnosticListener.AllListeners.Subscribe(new EnsureCreatedFilter()));

    /// <summary>
    /// Hides tables from every context of the process. Call it when the store is registered, because an application can
    /// create its tables before it starts the host.
    /// </summary>
    public static void Hide(params string[] tables)
    {
        // An invalid name fails the host's start.
        foreach (var table in tables.Where(name => !string.IsNullOrEmpty(name)))
            Hidden.TryAdd(table.ToLowerInvariant().Replace("'", "''", StringComparison.Ordinal), true);
        _ = Subscription.Value;
    }

    public static bool IsHidden(string table) => Hidden.ContainsKey(table.ToLowerInvariant());

    public void OnNext(DiagnosticListener value)
    {
        // The subscription ends with its listener.
        if (value.Name == Source)
            _ = value.Subscribe(this, static name => name == Executing);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        // A subscriber also receives the events that others have enabled.
        if (value.Key != Executing || CommandEvent.Command?.GetValue(value.Value) is not DbCommand command)
            return;

        foreach (var query in Queries)
        {
            if (query.Matches(command.CommandText))
                command.CommandText = query.ExcludeHiddenTables(command.CommandText);
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    /// <summary>Is initialized with the first command, so that an application without EF Core loads nothing.</summary>
    private static class CommandEvent
    {
        public static readonly PropertyInfo? Command =
            Type.GetType($"{Source}.Diagnostics.CommandEventData, {Source}.Relational")?.GetProperty("Command");
    }

    /// <summary>The query with which a provider checks whether a database has tables.</summary>
    /// <param name="Start">Its first words.</param>
    /// <param name="Condition">One of its conditions, which are joined by <c>AND</c>.</param>
    /// <param name="NameColumn">The column with the name of a table.</param>
    private sealed record TableQuery(string Start, string Condition, string NameColumn)
    {
        public bool Matches(string sql) =>
            sql.AsSpan().TrimStart().StartsWith(Start, StringComparison.Ordinal) &&
            sql.Contains(Condition, StringComparison.Ordinal);

        public string ExcludeHiddenTables(string sql)
        {
            var exclusion = $"lower({NameColumn}) NOT IN ('{string.Join("', '", Hidden.Keys)}')";
            return sql.Replace(Condition, $"{Condition} AND {exclusion}", StringComparison.Ordinal);
        }
    }
}
