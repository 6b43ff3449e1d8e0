namespace AspireElection.Benchmarks.Report;

/// <summary>The machine that a benchmark ran on. The property names are stored in <c>committed.json</c>.</summary>
/// <param name="Cores">The number of cores available to the process.</param>
/// <param name="Memory">The available memory, in GB.</param>
/// <param name="System">The Linux distribution.</param>
/// <param name="Kernel">The kernel version.</param>
/// <param name="DotNet">The .NET runtime version.</param>
/// <param name="Servers">The versions of the servers and compared libraries, by name.</param>
/// <param name="Commit">The Git commit, followed by a plus sign if the working tree had changes.</param>
/// <param name="LoadBefore">
/// The one-minute load average at the start of the benchmark run. Above 0.5, other work was running.
/// </param>
/// <param name="LoadAfter">The one-minute load average at the end of the benchmark run.</param>
internal sealed record Machine(
    int Cores,
    double Memory,
    string System,
    string Kernel,
    string DotNet,
    IReadOnlyDictionary<string, string> Servers,
    string Commit,
    double LoadBefore,
    double LoadAfter);
