namespace AspireElection.Caching;

/// <summary>
/// Lists a contract's enums for the nodes of release af101161, which ignore its description. The format is
/// <c>PROPERTY/ENUM/NUMBER=NAME,NUMBER=NAME</c> with a semicolon between enums, and the nearest property in lowercase.
/// </summary>
internal static class EnumNames
{
    /// <summary>Returns null if the types have no enum.</summary>
    public static string? Format(List<TypeDescription> types)
    {
        var entries = new List<string>();
        var seen = new HashSet<(int Type, string Property)>();
        var pending = new Queue<(int Type, string Property)>([(0, "")]);
        while (pending.TryDequeue(out var use))
        {
            if (types[use.Type].Enum is { } description)
                entries.Add(Format(use.Property, description));

            foreach (var (label, part) in types[use.Type].Parts)
            {
                var isMember = label.StartsWith(ContractDescription.MemberMark);
                var property = isMember ? label[1..].ToLowerInvariant() : use.Property;
                if (seen.Add((part.Type, property)))
                    pending.Enqueue((part.Type, property));
            }
        }

        return entries.Count > 0 ? string.Join(';', entries) : null;
    }

    private static string Format(string property, EnumDescription description)
    {
        var names = description.Numbers.Where(_ => !description.IsText)
            .Select(member => $"{member.Value}={Uri.EscapeDataString(member.Key)}");
        return $"{Uri.EscapeDataString(property)}/{Uri.EscapeDataString(description.Name)}/{string.Join(',', names)}";
    }
}
