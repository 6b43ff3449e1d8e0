namespace AspireElection.Hosting;

/// <summary>Where the application has mapped the election page, so that the Aspire dashboard can link to it.</summary>
internal sealed class ElectionPagePath
{
    public string? Value { get; private set; }

    /// <summary>Takes each route of the page. The shortest one is the page itself.</summary>
    public void Add(string? route)
    {
        if (route?.Contains('{', StringComparison.Ordinal) == false && (Value is null || route.Length < Value.Length))
            Value = route;
    }
}
