using Microsoft.Extensions.Options;

namespace AspireElection.Stores;

/// <summary>Reports the invalid options of a store.</summary>
/// <remarks>
/// Stores validate their options when they are created, not when they are registered, because build tools such as
/// <c>dotnet ef</c> run an application's registrations without its configuration.
/// </remarks>
internal static class StoreOptionsErrors
{
    /// <summary>Throws one exception for all problems, if there are any.</summary>
    /// <param name="election">The name of the election.</param>
    /// <param name="problems">The problems, each of which starts with the name of a property.</param>
    /// <exception cref="OptionsValidationException">There is a problem.</exception>
    public static void ThrowIfAny<TOptions>(string election, IEnumerable<string> problems)
    {
        if (problems.ToList() is { Count: > 0 } found)
            throw Create<TOptions>(election, found);
    }

    /// <summary>Creates the exception for problems that each start with the name of a property.</summary>
    public static OptionsValidationException Create<TOptions>(string election, params IEnumerable<string> problems) =>
        new(
            election,
            typeof(TOptions),
            [.. problems.Select(problem => $"Election '{election}': {NameOf(typeof(TOptions))}.{problem}")]);

    private static string NameOf(Type options) => options.Name.Split('`')[0];
}
