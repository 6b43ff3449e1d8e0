namespace AspireElection.AspNetCore.Admin;

/// <summary>The outcome of an admin command, as an HTTP status code and a one-line message.</summary>
internal sealed record CommandResult(int StatusCode, string Message)
{
    public IResult ToResponse() => AdminCommands.Respond(StatusCode, Message);
}
