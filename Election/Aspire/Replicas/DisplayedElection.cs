namespace AspireElection.Resources;

/// <summary>
/// Names the properties and commands of one election in the Aspire dashboard. The identifiers of a project's first
/// election do not contain its name, so that they stay the same when another election is added.
/// </summary>
/// <param name="Name">The name of the election.</param>
/// <param name="IsFirst">Whether it is the first election that was added to the project.</param>
/// <param name="IsOnly">Whether the project has no other election.</param>
internal sealed record DisplayedElection(string Name, bool IsFirst, bool IsOnly)
{
    public string RoleProperty => IsFirst ? "election.role" : $"election.{Name}.role";

    public string TermProperty => IsFirst ? "election.term" : $"election.{Name}.term";

    public string JobsProperty => IsFirst ? "election.jobs" : $"election.{Name}.jobs";

    public string CommandName(string command) => IsFirst ? command : $"{command}-{Name}";

    public string Label(string text) => IsOnly ? text : $"{text} ({Name})";
}
