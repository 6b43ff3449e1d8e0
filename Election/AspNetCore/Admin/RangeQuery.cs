using AspireElection.Jobs;

namespace AspireElection.AspNetCore.Admin;

/// <summary>The parameters with which a request selects unfinished runs. Each is null if it was not given.</summary>
internal sealed record RangeQuery(string? From, string? Through, string? Key)
{
    private static readonly string[] Names = ["from", "through", "key"];

    public static CommandResult Invalid { get; } = new(
        StatusCodes.Status400BadRequest,
        "the parameters are 'from', 'through' and 'key', each at most once, and a time needs an offset, such as " +
        "2026-03-01T02:00:00Z");

    /// <summary>Returns null for a repeated or unknown parameter, which could select more than was meant.</summary>
    public static RangeQuery? Of(IQueryCollection query) =>
        query.All(parameter => parameter.Value.Count == 1 && Names.Contains(parameter.Key.ToLowerInvariant()))
            ? new(query["from"], query["through"], query["key"])
            : null;

    /// <summary>Returns null if a time is invalid.</summary>
    public RunFilter? ToFilter()
    {
        var (from, through) = (AdminJobCommands.ParseTime(From), AdminJobCommands.ParseTime(Through));
        var isValid = from is null == From is null && through is null == Through is null;
        return isValid ? new() { From = from, Through = through, Key = Key } : null;
    }
}
