namespace AspireElection.Tests.Faults.Soaks;

/// <summary>The statistics of one kind of fault on one store.</summary>
internal sealed class SoakStatistics(string store, Fault fault)
{
    public string Store => store;

    public Fault Fault => fault;

    public int Injections { get; set; }

    /// <summary>The time without a leader for each leader change, in milliseconds.</summary>
    public List<double> Gaps { get; } = [];

    /// <summary>
    /// The recovery times in milliseconds, measured from the same point as the fault's maximum recovery time.
    /// </summary>
    public List<double> Recoveries { get; } = [];
}
