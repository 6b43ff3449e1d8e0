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

    /// <summary>Returns null if an end of the range is neither a time nor a date.</summary>
    public RunFilter? ToFilter()
    {
        if (!IsValid(From) || !IsValid(Through))
            return null;

        return new()
        {
            From = AdminJobCommands.ParseTime(From),
            Through = AdminJobCommands.ParseTime(Through),
            FromDate = AdminJobCommands.ParseDate(From),
            ThroughDate = AdminJobCommands.ParseDate(Through),
            Key = Key,
        };
    }

    private static bool IsValid(string? end) =>
        end is null || AdminJobCommands.ParseTime(end) is not null || AdminJobCommands.ParseDate(end) is not null;
}
