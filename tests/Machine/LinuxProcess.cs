using System.Globalization;

namespace AspireElection.Tests.Machine;

/// <summary>Looks at the processes of this machine through /proc.</summary>
internal static class LinuxProcess
{
    /// <summary>The processes that have this <c>NAME=value</c> in their environment: each child inherits it, so none hides.</summary>
    public static IReadOnlyList<int> With(string variable) => [.. All().Where(p => Read(p, "environ").Split('\0').Contains(variable))];

    /// <summary>What a process has started, and what that has; parents first, so that who stops them in this order meets no new children.</summary>
    public static IReadOnlyList<int> Below(int process)
    {
        var children = All().ToLookup(ParentOf);
        List<int> tree = [.. children[process]];
        for (var i = 0; i < tree.Count; i++) tree.AddRange(children[tree[i]]);
        return tree;
    }

    /// <summary>The value of a variable that one of these processes has in its environment.</summary>
    public static string VariableOf(IEnumerable<int> processes, string name) =>
        processes.SelectMany(p => Read(p, "environ").Split('\0')).First(v => v.StartsWith(name + "=", StringComparison.Ordinal))[(name.Length + 1)..];

    public static string Describe(IEnumerable<int> processes) => string.Join("; ", processes.Select(p => $"{p} {Read(p, "cmdline").Replace('\0', ' ')}"));

    /// <summary>A signal stops one thread after the other.</summary>
    public static bool IsStopped(int process) => Directory.EnumerateDirectories($"/proc/{process}/task")
        .All(thread => Read(process, $"task/{Path.GetFileName(thread)}/status").Contains("State:\tT", StringComparison.Ordinal));

    public static void Send(IEnumerable<int> processes, int signal)
    {
        foreach (var process in processes) Signal.Send(process, signal);
    }

    private static IEnumerable<int> All() => Directory.EnumerateDirectories("/proc")
        .Select(folder => int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0)
        .Where(id => id > 0);

    /// <summary>From <c>pid (name) state parent …</c>: the name may hold spaces and brackets.</summary>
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
            return ""; // it ended meanwhile, or it is another user's and none of ours
        }
    }
}
