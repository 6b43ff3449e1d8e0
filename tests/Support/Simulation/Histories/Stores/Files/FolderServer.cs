using AspireElection.Stores.Files;

namespace AspireElection.Tests.Histories;

/// <summary>
/// A simulated folder without election logic. Each file operation is a separate request, so other operations and faults
/// can interleave between any two.
/// </summary>
internal sealed class FolderServer(History history, double rate) : Server(history, rate)
{
    private readonly List<FolderClient> _clients = [];
    private readonly SortedDictionary<string, FolderFile> _files = new(StringComparer.Ordinal);

    public MemberRows Members { get; private set; } = new();

    public Ledger Ledger { get; private set; } = new(history);

    public override IElectionStore CreateClient(Connection connection)
    {
        var client = new FolderClient(this, connection, History);
        _clients.Add(client);
        return client;
    }

    public override void Wipe()
    {
        History.RecordStateLoss("folder emptied", notified: false, losesTerm: true);
        _files.Clear();
        Members = new MemberRows();
        Ledger = new Ledger(History);
        History.OnLedgerLost();
    }

    public override void OnDisconnected(Connection connection)
    {
        // The operating system unlocks the files of a process that has exited.
        foreach (var file in _files.Values.Where(f =>
            f.Owner.Owner == connection && f.Name.EndsWith(WaitQueue.Extension, StringComparison.Ordinal))
            .ToArray())
            Delete(file.Name);
        if (!connection.Host.IsAlive)
            _clients.RemoveAll(c => c.Owner == connection);
    }

    public IReadOnlyList<string> Names(string extension) =>
        [.. _files.Keys.Where(n => n.EndsWith(extension, StringComparison.Ordinal))];

    public FolderFile? Find(string name) => _files.GetValueOrDefault(name);

    public bool Create(FolderFile file) => _files.TryAdd(file.Name, file) && NotifyClients();

    public bool Write(FolderFile file, string text)
    {
        file.Text = text;
        return NotifyClients();
    }

    public bool Replace(FolderFile file)
    {
        if (TermRecord.Parse(file.Text) is { Released: true } record && Find(file.Name) is { } before &&
            TermRecord.Parse(before.Text) is { Released: false })
            History.OnReleased(record.Token);
        _files[file.Name] = file;
        return NotifyClients();
    }

    public bool Delete(string name) => _files.Remove(name) && NotifyClients();

    protected override void OnStopped(bool losesData)
    {
        if (losesData)
            Wipe();
    }

    private bool NotifyClients()
    {
        foreach (var client in _clients)
            client.Owner.Notify(client.OnFolderChanged);
        return true;
    }
}
