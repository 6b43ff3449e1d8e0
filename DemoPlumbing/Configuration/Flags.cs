using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace AspireElection.DemoPlumbing;

/// <summary>
/// A command line that System.CommandLine has parsed. The callers word the errors, because its own messages quote
/// arguments, which may be secrets.
/// </summary>
internal sealed partial class Flags
{
    private readonly IReadOnlyList<string> _arguments;
    private readonly ParseResult _result;

    public Flags(Command command, IReadOnlyList<string> arguments)
    {
        _arguments = arguments;
        // A value may begin with @, which would otherwise name a file with further arguments.
        _result = command.Parse(arguments, new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false });
    }

    public bool HasHelp => _result.Action is HelpAction;

    /// <summary>The arguments that are neither a known flag nor its value, in their order.</summary>
    public IReadOnlyList<string> Unknown => _result.UnmatchedTokens;

    /// <summary>Defines a command line with the given flags and <c>--help</c>.</summary>
    public static Command Define(string program, string description, IEnumerable<Option> flags)
    {
        var command = new Command(program, description);
        foreach (var flag in flags.Append(new HelpOption("--help", "-h", "-?")))
            command.Add(flag);
        return command;
    }

    /// <summary>Defines a flag with a value. Its arity keeps it from taking a known flag as that value.</summary>
    public static Option WithValue(string flag, string valueName, string description) => new Option<string[]>(flag)
    {
        HelpName = valueName,
        Description = description,
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static string FormatHelp(Command command)
    {
        using var text = new StringWriter();
        command.Parse(["--help"]).Invoke(new() { Output = text });
        return text.ToString();
    }

    /// <summary>Returns the flag with which an argument begins, without an attached value, or null.</summary>
    public static string? NameOf(string argument) =>
        FlagName().Match(argument) is { Success: true } name ? name.Value : null;

    /// <summary>Returns a value for an error message, unless it may be a secret.</summary>
    public static string Redact(string value) => MayBeSecret(value) ? "***" : value;

    /// <summary>Whether a value resembles a string with credentials, a generated key, or a file's content.</summary>
    public static bool MayBeSecret(string value) =>
        Credentials().IsMatch(value) || GeneratedKey().IsMatch(value) || value.Trim().Contains('\n');

    public int CountOf(string flag) => Find(flag)?.IdentifierTokenCount ?? 0;

    /// <summary>Returns the last value of a flag, or null if the flag is absent or ever lacks its value.</summary>
    public string? ValueOf(string flag)
    {
        if (Find(flag) is not { } given || given.Tokens.Count < given.IdentifierTokenCount)
            return null;

        var value = given.Tokens[^1].Value;
        var isAnotherFlag = value.StartsWith("--", StringComparison.Ordinal) && _arguments.Contains(value);
        return isAnotherFlag || string.IsNullOrWhiteSpace(value) ? null : value;
    }

    private OptionResult? Find(string flag) =>
        _result.GetResult(flag) is OptionResult { Implicit: false } given ? given : null;

    [GeneratedRegex("^(--[A-Za-z][A-Za-z-]*|-[A-Za-z])")]
    private static partial Regex FlagName();

    [GeneratedRegex(@"@|(password|pwd|secret|token|key)\s*=", RegexOptions.IgnoreCase)]
    private static partial Regex Credentials();

    /// <summary>Hexadecimal or Base64 text that is as long as the shortest secret that the demo accepts.</summary>
    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9+/=]{15,}$")]
    private static partial Regex GeneratedKey();
}
