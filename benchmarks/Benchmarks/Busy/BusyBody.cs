namespace AspireElection.Benchmarks.Busy;

/// <summary>How a job fills the thread pool.</summary>
internal enum BusyBody
{
    /// <summary><c>Parallel.ForEach</c> over items that block their threads.</summary>
    ParallelLoop,

    /// <summary>One task per item, each of which blocks its thread.</summary>
    TaskPerItem,

    /// <summary><c>Parallel.ForEach</c> over items that spin.</summary>
    CpuBound,
}
