using AspireElection.Benchmarks.Partitions;
using AspireElection.Benchmarks.Processes;

namespace AspireElection.Benchmarks.Idle;

/// <summary>Controls a process that runs <see cref="IdleWorkerCommand"/>.</summary>
internal sealed class IdleWorkerProcess(string[] arguments, string connection) : MeasuredProcess(
    "idle worker",
    [Benchmarks, IdleWorkerCommand.CommandName, .. arguments],
    NodeProtocol.ConnectionVariable,
    connection)
{
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(30);

    public async Task<Role> ReadRoleAsync()
    {
        SendCommand(IdleWorkerCommand.RoleQuery);
        var line = await WaitForLineAsync(IdleWorkerCommand.RoleQuery, s_responseTimeout);
        return Enum.Parse<Role>(line.Split(' ')[1]);
    }

    /// <summary>Returns the resident set size in MB, which includes the runtime's shared libraries.</summary>
    public double ReadWorkingSet()
    {
        Process.Refresh();
        return Process.WorkingSet64 / 1e6;
    }
}
