using System.Globalization;

namespace AspireElection.Tests;

/// <summary>Inspects the processes on this machine through /proc.</summary>
internal static class LinuxProcess
{
    /// <summary>
    /// Finds the processes that have the given <c>NAME=value</c> in their environment. Children inherit the variable,
    /// so they are all found.
    /// </summary>
    public static IReadOnlyList<int> FindByVariable(string variable) =>
        [.. All().Where(p => Read(p, "environ").Split('\0').Contains(variable))];

    /// <summary>
    /// Returns the descendants of a process, parents first, so that stopping them in this order leaves no parent
    /// running that could start new children.
    /// </summary>
    public static IReadOnlyList<int> GetDescendants(int process)
    {
        var children = All().ToLookup(ParentOf);
        List<int> tree = [.. children[process]];
        for (var i = 0; i < tree.Count; i++) tree.AddRange(children[tree[i]]);
        return tree;
    }

    /// <summary>Returns the value of an environment variable from the first of the processes that has it.</summary>
    public static string GetVariable(IEnumerable<int> processes, string name) =>
        processes.SelectMany(p => Read(p, "environ").Split('\0'))
            .First(v => v.StartsWith(name + "=", StringComparison.Ordinal))[(name.Length + 1)..];

    public static string Describe(IEnumerable<int> processes) =>
        string.Join("; ", processes.Select(p => $"{p} {Read(p, "cmdline").Replace('\0', ' ')}"));

    /// <summary>Returns whether all threads of the process are stopped. A signal stops them one at a time.</summary>
    public static bool IsStopped(int process) => ReadThreadStatuses(process).All(status => HasState(status, 'T'));

    public static void Send(IEnumerable<int> processes, int signal)
    {
        foreach (var process in processes) Signal.Send(process, signal);
    }

    /// <summary>
    /// Stops the processes and waits for their threads, which can still serve a request after the signal was sent.
    /// </summary>
    public static void Freeze(IReadOnlyList<int> processes)
    {
        Send(processes, Signal.Stop);
        if (!SpinWait.SpinUntil(() => !processes.Any(HasActiveThread), TimeSpan.FromSeconds(30)))
            throw new TimeoutException($"The processes {string.Join(", ", processes)} did not stop.");
    }

    /// <summary>A thread that waits for the disk does not count, because it stops when that wait ends.</summary>
    private static bool HasActiveThread(int process)
    {
        try
        {
            return ReadThreadStatuses(process).Any(status => HasState(status, 'R') || HasState(status, 'S'));
        }
        catch (IOException)
        {
            return false; // The process has exited.
        }
    }

    private static IEnumerable<string> ReadThreadStatuses(int process) =>
        Directory.EnumerateDirectories($"/proc/{process}/task")
            .Select(thread => Read(process, $"task/{Path.GetFileName(thread)}/status"));

    private static bool HasState(string status, char state) =>
        status.Contains($"State:\t{state}", StringComparison.Ordinal);

    private static IEnumerable<int> All() => Directory.EnumerateDirectories("/proc")
        .Select(folder =>
            int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                ? id
                : 0)
        .Where(id => id > 0);

    /// <summary>
    /// Parses the parent id from <c>pid (name) state parent …</c>. The name can contain spaces and parentheses.
    /// </summary>
    private static int ParentOf(int process) => Read(process, "stat") is { Length: > 0 } stat
        ? int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[1], CultureInfo.InvariantCulture)
        : 0;

    private static string Read(int process, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/{file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ""; // The process has exited, or it belongs to another user.
        }
    }
}
