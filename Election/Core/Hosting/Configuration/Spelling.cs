namespace AspireElection.Hosting;

/// <summary>Compares a configuration key with the names that may have been meant, ignoring case.</summary>
internal static class Spelling
{
    /// <summary>Longer than any valid name, and bounds the cost of comparing a key.</summary>
    private const int MaxComparedLength = 200;

    private const int MaxListedNames = 25;

    /// <summary>
    /// Returns whether an unknown key is one of the conventional comments of JSON. An underscore alone is not enough,
    /// because a variable with one too many, such as <c>AspireElection___Standby</c>, also has it.
    /// </summary>
    public static bool IsComment(string key)
    {
        if (key.StartsWith("//", StringComparison.Ordinal) || key.StartsWith('#'))
            return true;

        var word = key.TrimStart('_', '$');
        return word.Length < key.Length && word.StartsWith("comment", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns a sentence with the nearest known name, or with all of them.</summary>
    public static string Suggest(string key, IReadOnlyList<string> known)
    {
        var maxDistance = Math.Max(2, Math.Min(key.Length, MaxComparedLength) / 3);
        var nearest = known.Select(name => (Name: name, Distance: Distance(key, name)))
            .Where(match => match.Distance <= maxDistance)
            .OrderBy(match => match.Distance)
            .Select(match => match.Name)
            .FirstOrDefault() ?? known.FirstOrDefault(name => name.Contains(key, StringComparison.OrdinalIgnoreCase));
        return nearest is not null
            ? $"Did you mean '{nearest}'?"
            : $"Known here: {string.Join(", ", known.Take(MaxListedNames).DefaultIfEmpty("none"))}.";
    }

    /// <summary>
    /// Returns whether a key differs from a name by at most one typing error, apart from its punctuation. Two would
    /// include the names of related applications, such as <c>shop-eu</c> and <c>shop-us</c>.
    /// </summary>
    public static bool IsNearly(string key, string name) =>
        Distance(string.Concat(key.Where(char.IsLetterOrDigit)), string.Concat(name.Where(char.IsLetterOrDigit))) <= 1;

    /// <summary>The number of characters to insert, delete, replace or swap with their neighbor.</summary>
    private static int Distance(string key, string name)
    {
        var one = key[..Math.Min(key.Length, MaxComparedLength)].ToUpperInvariant();
        var other = name.ToUpperInvariant();
        int[] beforePrevious = [];
        int[] previous = [.. Enumerable.Range(0, other.Length + 1)];
        for (var i = 0; i < one.Length; i++)
        {
            var row = new int[other.Length + 1];
            row[0] = i + 1;
            for (var j = 0; j < other.Length; j++)
            {
                var replaced = previous[j] + (one[i] == other[j] ? 0 : 1);
                row[j + 1] = Math.Min(replaced, Math.Min(previous[j + 1], row[j]) + 1);
                var isSwapped = i > 0 && j > 0 && one[i] == other[j - 1] && one[i - 1] == other[j];
                if (isSwapped)
                    row[j + 1] = Math.Min(row[j + 1], beforePrevious[j - 1] + 1);
            }

            beforePrevious = previous;
            previous = row;
        }

        return previous[^1];
    }
}
