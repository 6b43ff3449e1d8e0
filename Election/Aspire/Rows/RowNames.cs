using System.Text.RegularExpressions;

namespace AspireElection.Resources;

/// <summary>Gives each row a valid resource name that no other resource, replica or row has. Thread-safe.</summary>
internal sealed partial class RowNames(IEnumerable<IResource> resources)
{
    /// <summary>Leaves room for a number within Aspire's 64 characters.</summary>
    private const int MaxLength = 58;

    private readonly HashSet<string> _taken = new(
        resources.SelectMany(r => Enumerable.Range(1, r.GetReplicaCount()).Select(i => $"{r.Name}-{i}").Append(r.Name)),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>The dashboard cuts long names, so the qualified name is only the second choice.</summary>
    public string Take(string name, string qualified)
    {
        lock (_taken)
        {
            return Enumerable.Range(2, _taken.Count + 1).Select(number => $"{Clean(qualified)}-{number}")
                .Prepend(Clean(qualified))
                .Prepend(Clean(name))
                .First(_taken.Add);
        }
    }

    private static string Clean(string text)
    {
        var name = Invalid().Replace(text is [var first, ..] && char.IsAsciiLetter(first) ? text : $"job-{text}", "-");
        return name[..Math.Min(name.Length, MaxLength)].TrimEnd('-');
    }

    [GeneratedRegex("[^A-Za-z0-9]+")]
    private static partial Regex Invalid();
}
