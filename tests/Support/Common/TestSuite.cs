namespace AspireElection.Tests;

/// <summary>
/// The resource that a test needs. A test without a suite is in the logic suite, which needs only its own process.
/// </summary>
/// <remarks>
/// If the assembly, the class and the method of a test name different suites, the last one in this list applies.
/// <c>eng/shards.sh</c> has the same order.
/// </remarks>
internal enum TestSuite
{
    /// <summary>Real hosts, sockets and child processes, but no tool besides the SDK.</summary>
    Smoke,

    /// <summary>Only the SDK, but too much time for a plain <c>dotnet test</c>.</summary>
    Slow,

    /// <summary>A real server, for the behavior that is specific to one store.</summary>
    Stores,

    /// <summary>The AppHost with real servers, or a browser.</summary>
    Topology,

    /// <summary>A real server, for the contract that all stores share.</summary>
    Conformance,

    /// <summary>A cluster of node processes that the test kills, freezes and disconnects.</summary>
    Faults,

    /// <summary>A compiler, Wine, or an earlier release.</summary>
    Packaging,

    /// <summary>An otherwise idle machine.</summary>
    Timing,

    /// <summary>All cores, for long simulations.</summary>
    Histories,

    /// <summary>All cores, to compile the library once for each mutant.</summary>
    Mutants,

    /// <summary>An existing SQL Server, which the variable <c>ELECTION_TEST_SQLSERVER</c> names.</summary>
    SqlServer,
}
