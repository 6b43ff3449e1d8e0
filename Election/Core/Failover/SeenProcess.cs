using System.Globalization;

namespace AspireElection.Neighbours;

/// <summary>
/// A process by its number and the time of its start, because numbers are given again; and where that number means it: in one boot of one machine, and in
/// one of its containers.
/// </summary>
internal sealed record SeenProcess(int Id, string StartedAt, string World)
{
    /// <summary>Fields of <c>/proc/PID/stat</c> behind the name.</summary>
    private const int State = 0, Start = 19;

    private static readonly Lazy<string> OwnWorld = new(ReadWorld);

    /// <exception cref="IOException">The system does not show it.</exception>
    public static SeenProcess Of(int id) => new(id, Stat(id)?[Start] ?? throw new IOException($"/proc does not show the process {id}"), OwnWorld.Value);

    /// <summary>Null for what is no note, and for a process of another machine, boot or container: its number means another one here.</summary>
    public static SeenProcess? Parse(string? note) =>
        note?.Split(' ', 3) is [var id, var startedAt, var world] && int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && world == OwnWorld.Value
            ? new(number, startedAt, world)
            : null;

    /// <summary>Whether it can do nothing any more: it is gone, or only its parent has not asked for its end yet. False in doubt.</summary>
    public bool IsGone()
    {
        try
        {
            if (Stat(Id) is not { } stat || stat[Start] != StartedAt)
                return true;
            return stat[State] is "Z" or "X" && !HasOtherThreads();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // As when it goes while it is looked at.
            return false;
        }
    }

    /// <summary>The note.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id} {StartedAt} {World}");

    /// <summary>The first thread of a process may end before the others.</summary>
    private bool HasOtherThreads()
    {
        try
        {
            return Directory.EnumerateDirectories(string.Create(CultureInfo.InvariantCulture, $"/proc/{Id}/task")).Skip(1).Any();
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Null for a process that is not there. Any other failure to read says nothing about it.</summary>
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

        // The name is in brackets, and may have some itself.
        var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
        return fields.Length > Start ? fields : throw new IOException($"/proc/{id}/stat has an unknown form");
    }

    private static string ReadWorld()
    {
        // In a new container that still sees the old /proc, numbers there mean other processes.
        if (NameOf("/proc/self") != Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
            throw new IOException("/proc does not show this process");
        return $"{File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim()} {NameOf("/proc/self/ns/pid")}";
    }

    private static string? NameOf(string link) => File.ResolveLinkTarget(link, returnFinalTarget: false)?.Name;
}
