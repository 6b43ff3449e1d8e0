using Microsoft.Extensions.Logging;

namespace AspireElection.Telemetry;

/// <summary>Log messages about environments that share an election.</summary>
internal static partial class EnvironmentLog
{
    [LoggerMessage(280, LogLevel.Error, "{Conflict}")]
    public static partial void Excluded(ILogger logger, string conflict);

    [LoggerMessage(281, LogLevel.Information,
        "Election '{Election}': no node of the other environment is active any more, so this node takes part again")]
    public static partial void Readmitted(ILogger logger, string election);

    [LoggerMessage(282, LogLevel.Warning,
        "Election '{Election}': node {Node} of the environment '{Environment}' shares this election, and has to " +
        "yield. Job runs, checkpoints and migration steps that it has recorded count as this environment's")]
    public static partial void Intruded(ILogger logger, string election, string node, string environment);
}
