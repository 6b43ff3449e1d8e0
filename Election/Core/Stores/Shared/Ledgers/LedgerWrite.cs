namespace AspireElection.Stores;

/// <summary>One call that changes a ledger, from when it is queued until its outcome is known.</summary>
internal sealed class LedgerWrite
{
    private readonly int _keep;

    private LedgerWrite(Term term, LedgerWriteKind kind, string name, string value = "", int keep = 0)
    {
        ArgumentNullException.ThrowIfNull(term);
        Term = term;
        Kind = kind;
        Target = new(name, IsLog: kind == LedgerWriteKind.Append);
        Value = value;
        _keep = keep;
    }

    public Term Term { get; }

    public LedgerWriteKind Kind { get; }

    public LedgerName Target { get; }

    public string Value { get; }

    public TaskCompletionSource Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Records the term as the ledger's last writer, and changes nothing else.</summary>
    public static LedgerWrite Fence(Term term) => new(term, LedgerWriteKind.Fence, string.Empty);

    public static LedgerWrite Set(Term term, string key, string value)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        return new(term, LedgerWriteKind.Set, key, value);
    }

    /// <summary>See <see cref="StoreCapabilities.WriteSeparatelyAsync"/>.</summary>
    public static LedgerWrite SetSeparately(Term term, string key, string value) =>
        new(term, LedgerWriteKind.SetSeparately, key, value);

    public static LedgerWrite Delete(Term term, string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new(term, LedgerWriteKind.Delete, key);
    }

    public static LedgerWrite Append(Term term, string log, string entry, int keep)
    {
        ArgumentNullException.ThrowIfNull(log);
        ArgumentNullException.ThrowIfNull(entry);
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        return new(term, LedgerWriteKind.Append, log, entry, keep);
    }

    public void ApplyTo(LedgerDocument document)
    {
        switch (Kind)
        {
            case LedgerWriteKind.Set or LedgerWriteKind.SetSeparately:
                document.Values[Target.Name] = Value;
                break;
            case LedgerWriteKind.Delete:
                document.Values.Remove(Target.Name);
                break;
            case LedgerWriteKind.Append:
                document.Append(Target.Name, Value, _keep);
                break;
        }
    }
}

internal enum LedgerWriteKind
{
    Fence,
    Set,
    SetSeparately,
    Delete,
    Append,
}
