using AspireElection.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AspireElection.Resources;

/// <summary>A resource that the application has not declared, so that it is neither started nor published.</summary>
internal sealed class Row(string name) : Resource(name)
{
    public const string Unknown = "Unknown", NoLeader = "No leader", Blocked = "Blocked";

    /// <summary>The commands that the next update enables.</summary>
    public IReadOnlyList<string> Enabled { get; set; } = [];

    public static ResourcePropertySnapshot Property(string name, string label, string? value) =>
        new(name, value) { DisplayName = label, IsHighlighted = true };

    /// <summary>Sets the state, the text of the wide column, and the properties that have a value.</summary>
    public static CustomResourceSnapshot Show(
        CustomResourceSnapshot row, string state, string summary, string? problem, ResourcePropertySnapshot[] details)
    {
        var style = state switch
        {
            _ when problem is not null => KnownResourceStateStyles.Error,
            NoLeader or Blocked or "Failed" => KnownResourceStateStyles.Warn,
            "Paused" or "Disabled" or "Skipped" or "Removed" or Unknown => KnownResourceStateStyles.Info,
            _ => KnownResourceStateStyles.Success,
        };
        return row.WithHealthReports(problem is null ? [] : [new("work", HealthStatus.Unhealthy, problem, null)]) with
        {
            // The Aspire dashboard shows a gray dot for a custom state, even if the resource is unhealthy.
            State = new(problem is null ? state : KnownResourceStates.Running, style),
            Properties =
                [new(CustomResourceKnownProperties.Source, summary), .. details.Where(p => p.Value is not null)],
        };
    }

    public void AddCommand(
        string command, string label, string icon, Func<string, CancellationToken, Task<ExecuteCommandResult>> run) =>
        Annotations.Add(new ResourceCommandAnnotation(
            command,
            label,
            _ => StateOf(command),
            context => run(command, context.CancellationToken),
            displayDescription: null,
            arguments: null,
            confirmationMessage: null,
            icon,
            IconVariant.Regular,
            isHighlighted: command != AppHostProtocol.Cancel));

    /// <summary>A row has two buttons, so Pause and Resume share one. Unlike a menu, it loses no click.</summary>
    private ResourceCommandState StateOf(string command) => command switch
    {
        _ when Enabled.Contains(command) => ResourceCommandState.Enabled,
        AppHostProtocol.Resume => ResourceCommandState.Hidden,
        AppHostProtocol.Pause when Enabled.Contains(AppHostProtocol.Resume) => ResourceCommandState.Hidden,
        _ => ResourceCommandState.Disabled,
    };
}
