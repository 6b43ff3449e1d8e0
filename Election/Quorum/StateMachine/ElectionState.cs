using AspireElection.Stores.Quorum.Protocol;
using AspireElection.Stores.Quorum.Wire;

namespace AspireElection.Stores.Quorum.StateMachine;

/// <summary>The replicated state machine of an election: the lease holder and the ledger.</summary>
internal sealed class ElectionState
{
    /// <summary>
    /// The maximum total size of all keys, values and logs, in characters. A snapshot must fit in one message.
    /// </summary>
    public const int MaxLedgerSize = 1024 * 1024;

    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Queue<string>> _logs = new(StringComparer.Ordinal);
    private long _size;

    /// <summary>The holder of the latest term, which may have ended.</summary>
    public Holder? Holder { get; private set; }

    /// <summary>The term of <see cref="Holder"/>; 0 before the first election.</summary>
    public long Term { get; private set; }

    /// <summary>Whether the holder released the lease.</summary>
    public bool Released { get; private set; }

    public static ElectionState Load(byte[] bytes) => Bytes.TryRead(bytes, Read)
        ?? throw new StoreUnavailableException(
            "quorum: the leader's snapshot cannot be read; run the same version on all peers");

    public byte[] Save() => Bytes.Write(w =>
    {
        w.Write(Holder is not null);
        Holder?.Write(w);
        w.Write(Term);
        w.Write(Released);
        w.WriteList(_values, v =>
        {
            w.Write(v.Key);
            w.Write(v.Value);
        });
        w.WriteList(_logs, l =>
        {
            w.Write(l.Key);
            w.WriteList(l.Value, w.Write);
        });
    });

    public void Apply(LogEntry entry)
    {
        switch (entry.Kind)
        {
            case EntryKind.Leader:
                Holder = Holder.Parse(entry.Data);
                Term = entry.Term;
                Released = false;
                break;
            case EntryKind.Released when entry.Term >= Term:
                Released = true;
                break;
            case EntryKind.Command when LedgerCommand.Parse(entry.Data) is { } command:
                Apply(command);
                break;
        }
    }

    /// <summary>
    /// Whether the command fits in the ledger after all pending writes are applied. A ledger that exceeded the maximum
    /// record size would permanently stop every peer.
    /// </summary>
    public bool Fits(string election, LedgerCommand command, long pendingSize)
    {
        var growth = MeasureGrowth(command);
        var size = _size + pendingSize + growth;
        if (size > MaxLedgerSize)
            return false;

        var entersReserve = growth > 0 && LedgerQuota.ReachesReserve(size, MaxLedgerSize);
        if (!entersReserve || !LedgerQuota.Applies(election, new(command.Key, IsLog: command.Keep is not null)))
            return true;

        var document = new LedgerDocument(new(_values), _logs.ToDictionary(log => log.Key, log => log.Value.ToList()));
        return !LedgerQuota.ExceedsGuarantee(document, pendingSize + growth);
    }

    public IReadOnlyDictionary<string, string> Values(string prefix) => _values
        .Where(v => v.Key.StartsWith(prefix, StringComparison.Ordinal))
        .ToDictionary(v => v.Key, v => v.Value, StringComparer.Ordinal);

    public IReadOnlyList<string> Log(string name) => _logs.TryGetValue(name, out var log) ? [.. log] : [];

    private static ElectionState Read(BinaryReader reader)
    {
        var state = new ElectionState
        {
            Holder = reader.ReadBoolean() ? Holder.Read(reader) : null,
            Term = reader.ReadInt64(),
            Released = reader.ReadBoolean(),
        };
        foreach (var (key, value) in reader.ReadList(() => (reader.ReadString(), reader.ReadString())))
            state.Set(key, value);
        foreach (var (name, entries) in reader.ReadList(() =>
            (reader.ReadString(), reader.ReadList(reader.ReadString))))
        {
            foreach (var entry in entries)
                state.Append(name, entry, int.MaxValue);
        }

        return state;
    }

    /// <summary>Returns by how many characters a command changes the size of the ledger.</summary>
    private long MeasureGrowth(LedgerCommand command)
    {
        var added = command.IsDeletion ? 0 : command.Key.Length + command.Text.Length;
        if (command.Keep is not { } keep)
            return added - (_values.TryGetValue(command.Key, out var value) ? command.Key.Length + value.Length : 0);

        if (!_logs.TryGetValue(command.Key, out var log))
            return added;

        return command.Text.Length - log.Take(log.Count + 1 - keep).Sum(entry => (long)entry.Length);
    }

    private void Apply(LedgerCommand command)
    {
        if (command.Keep is { } keep)
            Append(command.Key, command.Text, keep);
        else if (command.IsDeletion)
            Remove(command.Key);
        else
            Set(command.Key, command.Text);
    }

    private void Set(string key, string value)
    {
        _size += _values.TryGetValue(key, out var before) ? value.Length - before.Length : key.Length + value.Length;
        _values[key] = value;
    }

    private void Remove(string key)
    {
        if (_values.Remove(key, out var value))
            _size -= key.Length + value.Length;
    }

    private void Append(string name, string entry, int keep)
    {
        if (!_logs.TryGetValue(name, out var log))
        {
            _logs[name] = log = new Queue<string>();
            _size += name.Length;
        }

        log.Enqueue(entry);
        _size += entry.Length;
        while (log.Count > keep)
            _size -= log.Dequeue().Length;
    }
}
