namespace AspireElection.AspNetCore.Admin;

/// <summary>The outcome of an admin command, as an HTTP status code and a one-line message.</summary>
internal sealed record CommandResult(int StatusCode, string Message)
{
    /// <summary>A sentence that names the omitted keys or counts the affected runs, or null.</summary>
    public string? Note { get; init; }

    public bool IsAccepted => StatusCode == StatusCodes.Status202Accepted;

    public IResult ToResponse() => AdminCommands.Respond(StatusCode, Note is null ? Message : $"{Message}. {Note}");
}
