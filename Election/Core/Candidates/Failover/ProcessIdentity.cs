using System.Globalization;

namespace AspireElection.Failover;

/// <summary>
/// Identifies a process by its id and start time, because ids are reused, and by the boot and PID namespace in which
/// the id is valid.
/// </summary>
internal sealed record ProcessIdentity(int Id, string StartedAt, string Scope)
{
    /// <summary>Indexes of the fields after the process name in <c>/proc/PID/stat</c>.</summary>
    private const int State = 0, Start = 19;

    private static readonly Lazy<string> OwnScope = new(ReadScope);

    /// <exception cref="IOException"><c>/proc</c> does not show the process.</exception>
    public static ProcessIdentity Of(int id) =>
        new(id, Stat(id)?[Start] ?? throw new IOException($"/proc does not show the process {id}"), OwnScope.Value);

    /// <summary>
    /// Parses a process identity. Returns null if the text is malformed or belongs to another machine, boot or
    /// container, whose process ids are meaningless here.
    /// </summary>
    public static ProcessIdentity? Parse(string? text) =>
        text?.Split(' ', 3) is [var id, var startedAt, var scope] &&
            int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && scope == OwnScope.Value
            ? new(number, startedAt, scope)
            : null;

    /// <summary>Whether the process has exited or is a zombie. False if that cannot be determined.</summary>
    public bool HasExited()
    {
        try
        {
            if (Stat(Id) is not { } stat || stat[Start] != StartedAt)
                return true;
            return stat[State] is "Z" or "X" && !HasOtherThreads();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Reading /proc fails, for example, if the process exits during the read.
            return false;
        }
    }

    /// <summary>Returns the format that <see cref="Parse"/> reads.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id} {StartedAt} {Scope}");

    /// <summary>
    /// Whether the process has more than one thread. Its main thread may be a zombie while others still run.
    /// </summary>
    private bool HasOtherThreads()
    {
        try
        {
            return Directory.EnumerateDirectories(string.Create(CultureInfo.InvariantCulture, $"/proc/{Id}/task"))
                .Skip(1)
                .Any();
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <summary>
    /// Reads the process's fields from <c>/proc/PID/stat</c>, or returns null if it does not exist. Any other read
    /// error does not prove an exit, and is thrown.
    /// </summary>
    private static string[]? Stat(int id)
    {
        string text;
        try
        {
            text = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/stat"));
        }
        catch (Exception exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }

        // The process name is in parentheses, and may itself contain parentheses.
        var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
        return fields.Length > Start ? fields : throw new IOException($"/proc/{id}/stat has an unknown form");
    }

    private static string ReadScope()
    {
        // A container that still mounts its parent's /proc sees different process ids there.
        if (NameOf("/proc/self") != Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
            throw new IOException("/proc does not show this process");
        return $"{File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim()} {NameOf("/proc/self/ns/pid")}";
    }

    private static string? NameOf(string link) => File.ResolveLinkTarget(link, returnFinalTarget: false)?.Name;
}
