namespace AspireElection.Tests.Faults;

/// <summary>All faults that <c>FaultTests</c>, <c>TimedFaultTests</c> and the soak test inject.</summary>
internal static class FaultTable
{
    /// <summary>
    /// The faults that reach the adapter, the driver or the server of a record store. The other faults exercise only
    /// the record engine, which all these stores share.
    /// </summary>
    private static readonly string[] s_adapterFaults =
    [
        "leader killed",
        "leader frozen for three leases",
        "leader cut off",
        "server restarted",
        "server slower than the renew period",
        .. RecordFaults.All.Select(f => f.Name),
    ];

    public static IReadOnlyList<Fault> All { get; } =
        [
            .. ProcessFaults.All, .. ThreadPoolFaults.All, .. ConnectionFaults.All, .. ServerFaults.All,
            .. RedisFaults.All, .. PostgresFaults.All, .. EtcdFaults.All, .. KubernetesFaults.All, .. FileFaults.All,
            .. QuorumFaults.All, .. RecordFaults.All,
        ];

    public static Fault Find(string name) => All.Single(f => f.Name == name);

    /// <summary>Returns every fault that applies to a store.</summary>
    public static IEnumerable<Fault> On(string store) => All.Where(f => f.Stores.Contains(store));

    /// <summary>Returns the faults that reach code that only this store has, and the death of its leader.</summary>
    public static IEnumerable<Fault> SpecificTo(string store) => On(store)
        .Where(f => f.Stores.Count == 1 || f.Stores == ThreadPoolFaults.ProtectedStores || f.Name == "leader killed");

    /// <summary>Returns the faults in which a record store can differ from the others.</summary>
    public static IEnumerable<Fault> OnAdapter(string store) => On(store).Where(f => s_adapterFaults.Contains(f.Name));
}
