namespace AspireElection.FaultNodes;

/// <summary>The figures that <see cref="LeadersCommand"/> prints as JSON.</summary>
/// <param name="Led">The number of elections that the process leads after the CPU samples.</param>
/// <param name="BytesPerElection">The memory that each additional election retains.</param>
/// <param name="RenewedPercent">The percentage of the scheduled renewals that the server ran.</param>
/// <param name="MicrosecondsPerRenewal">The process's CPU time per renewal, including all its other work.</param>
/// <param name="ServerMicrosecondsPerRenewal">The server's CPU time per renewal, including all its other work.</param>
internal sealed record LeadersReport(
    int Led,
    long BytesPerElection,
    double RenewedPercent,
    double MicrosecondsPerRenewal,
    double ServerMicrosecondsPerRenewal)
{
    public double CpuRatio => MicrosecondsPerRenewal / ServerMicrosecondsPerRenewal;
}
