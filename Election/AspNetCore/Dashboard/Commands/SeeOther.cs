namespace AspireElection.Dashboard.Commands;

/// <summary>A 303 redirect (Post/Redirect/Get), so that reloading the page does not repeat the command.</summary>
internal sealed class SeeOther(string location) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext)
    {
        httpContext.Response.StatusCode = StatusCodes.Status303SeeOther;
        httpContext.Response.Headers.Location = location;
        return Task.CompletedTask;
    }
}
