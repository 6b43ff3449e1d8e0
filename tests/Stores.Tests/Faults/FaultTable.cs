namespace AspireElection.Faults;

/// <summary>All faults that <see cref="FaultTests"/>, <see cref="TimedFaultTests"/> and the soak test inject.</summary>
internal static class FaultTable
{
    public static IReadOnlyList<Fault> All { get; } =
        [
            .. ProcessFaults.All, .. ConnectionFaults.All, .. ServerFaults.All, .. RedisFaults.All,
            .. PostgresFaults.All, .. EtcdFaults.All, .. KubernetesFaults.All, .. FileFaults.All, .. QuorumFaults.All,
            .. RecordFaults.All,
        ];

    public static Fault Find(string name) => All.Single(f => f.Name == name);
}
