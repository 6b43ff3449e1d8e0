using System.Data.Common;
using System.Globalization;
using AspireElection.Stores.Records;

namespace AspireElection.Stores.Sql;

/// <summary>
/// Keeps records in one table. Each operation is a single autocommit statement without session state, so it also works
/// behind a transaction pooler.
/// </summary>
internal sealed class SqlRecordStore : IRecordStore, IAsyncDisposable
{
    private readonly Dialect _dialect;
    private readonly TableName _table;
    private readonly StatementRunner _runner;

    public SqlRecordStore(SqlTarget target, SqlStoreOptions options, SearchPathCheck? searchPath = null)
    {
        _dialect = target.Dialect;
        _table = _dialect.Name(options.Schema, options.Table);
        var errors = new SqlErrors(target, _table);
        _runner = new StatementRunner(target, new SessionCheck(_dialect, _table, errors, searchPath), errors);
    }

    public async ValueTask<StoredRecord?> ReadAsync(string key, CancellationToken cancellationToken) =>
        (await ReadManyAsync([key], cancellationToken)).GetValueOrDefault(key);

    /// <summary>A missing table has no records, so that an observer needs no permission to create it.</summary>
    public async ValueTask<IReadOnlyDictionary<string, StoredRecord>> ReadManyAsync(
        IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        await _runner.RunAsync(
            async (connection, abort) =>
            {
                var records = new Dictionary<string, StoredRecord>(keys.Count);
                await using var command = CreateCommand(connection, _dialect.SelectRecords(_table, keys.Count), keys);
                try
                {
                    await using var rows = await command.ExecuteReaderAsync(abort);
                    while (await rows.ReadAsync(abort))
                        records[rows.GetString(0)] = new StoredRecord(rows.GetString(2), rows.GetString(1));
                }
                catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.MissingTable)
                {
                    records.Clear();
                }

                return records;
            },
            cancellationToken);

    public async ValueTask<string?> WriteAsync(
        string key, string value, string? expectedVersion, CancellationToken cancellationToken)
    {
        var (version, content) = (Guid.NewGuid().ToString("N"), _dialect.EncodeContent(value));
        return await _runner.RunAsync(WriteOrCreateAsync, cancellationToken) ? version : null;

        async Task<bool> WriteOrCreateAsync(DbConnection connection, CancellationToken abort)
        {
            try
            {
                return await TryWriteAsync(connection, abort);
            }
            catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.MissingTable)
            {
                await using var create = CreateCommand(connection, _dialect.CreateRecordsTable(_table), []);
                await _dialect.CreateTableAsync(create, abort);
                return await TryWriteAsync(connection, abort);
            }
        }

        async Task<bool> TryWriteAsync(DbConnection connection, CancellationToken abort)
        {
            await using var command = expectedVersion is null
                ? CreateCommand(connection, _dialect.InsertRecord(_table), [key, version, content])
                : CreateCommand(connection, _dialect.UpdateRecord(_table), [key, version, content, expectedVersion]);
            try
            {
                return await _dialect.TryWriteAsync(command, abort);
            }
            catch (DbException exception) when (_dialect.Classify(exception) == SqlFailure.Conflict)
            {
                return false;
            }
        }
    }

    public async ValueTask<IReadOnlyDictionary<string, string>> WriteManyAsync(
        IReadOnlyList<RecordUpdate> updates, CancellationToken cancellationToken)
    {
        var version = Guid.NewGuid().ToString("N");
        var written = await _runner.RunAsync(UpdateAsync, cancellationToken);
        IEnumerable<string> keys = written == 0 ? [] : updates.Select(update => update.Key);
        // Not every server can return the affected keys, so a partial success is read back.
        if (written > 0 && written != updates.Count)
        {
            var records = await ReadManyAsync([.. keys], cancellationToken);
            keys = records.Where(record => record.Value.Version == version).Select(record => record.Key);
        }

        return keys.ToDictionary(key => key, _ => version);

        async Task<int> UpdateAsync(DbConnection connection, CancellationToken abort)
        {
            await using var command = CreateCommand(
                connection,
                _dialect.UpdateRecords(_table, updates.Count),
                [version, .. updates.SelectMany(ToParameters)]);
            try
            {
                return await _dialect.CountWrittenAsync(command, abort);
            }
            catch (DbException e) when (_dialect.Classify(e) is SqlFailure.Conflict or SqlFailure.MissingTable)
            {
                return 0;
            }
        }

        string[] ToParameters(RecordUpdate update) =>
            [update.Key, _dialect.EncodeContent(update.Value), update.ExpectedVersion];
    }

    public async ValueTask<DateTimeOffset?> GetTimeAsync(CancellationToken cancellationToken) =>
        await _runner.RunAsync<DateTimeOffset?>(
            async (connection, abort) =>
            {
                await using var command = CreateCommand(connection, _dialect.SelectTime, []);
                return DateTimeOffset.FromUnixTimeMilliseconds(
                    Convert.ToInt64(await command.ExecuteScalarAsync(abort), CultureInfo.InvariantCulture));
            },
            cancellationToken);

    public ValueTask DisposeAsync() => _runner.DisposeAsync();

    private DbCommand CreateCommand(DbConnection connection, string sql, IReadOnlyList<object> values)
    {
        var command = _dialect.CreateCommand(connection, sql, values);
        command.CommandTimeout = (int)_dialect.CommandTimeout.TotalSeconds;
        return command;
    }
}
