using System.Globalization;

namespace AspireElection.Tests.Jobs.Rules.Exhaustive;

/// <summary>The rules have contradicted the reference.</summary>
internal sealed class RuleViolationException(string format, object? argument)
    : Exception(string.Format(CultureInfo.InvariantCulture, format, argument))
{
    /// <summary>The message without its argument, which is the same for violations of one kind.</summary>
    public string Kind => format;

    public static void Require(bool condition, string format, object? argument = null)
    {
        if (!condition)
            throw new RuleViolationException(format, argument);
    }
}
