namespace AspireElection.Tests.AppHost;

/// <summary>
/// A folder of shell scripts that replace executables such as <c>docker</c> and behave as a test specifies.
/// </summary>
internal sealed class FakeExecutables : IDisposable
{
    private readonly string folder = OperatingSystem.IsWindows()
        ? throw Xunit.Sdk.SkipException.ForSkip("The fake executables are shell scripts that need /bin/sh.")
        : Directory.CreateTempSubdirectory("election-engine-").FullName;

    /// <summary>A PATH value in which the fake executables come first.</summary>
    public string Path => $"{folder}:{Environment.GetEnvironmentVariable("PATH")}";

    /// <summary>Adds a fake executable.</summary>
    /// <param name="program">The executable's name.</param>
    /// <param name="caseBranches">
    /// A shell <c>case</c> branch for each subcommand that must not simply succeed, such as <c>pull) exit 1 ;;</c>.
    /// </param>
    /// <returns>The path of the script.</returns>
    public string Add(string program, string caseBranches)
    {
        var file = System.IO.Path.Combine(folder, program);
        if (program == "docker") caseBranches += "\n--version) echo 'Docker version 25.0.0, build e758fe5' ;;";
        File.WriteAllText(file, $"#!/bin/sh\necho \"$*\" >> '{file}.calls'\ncase $1 in\n{caseBranches}\nesac\n");
        File.WriteAllText($"{file}.calls", "");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(
            file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return file;
    }

    /// <summary>Returns the arguments of each call to the fake executable.</summary>
    public string[] CallsOf(string program) => File.ReadAllLines(System.IO.Path.Combine(folder, $"{program}.calls"));

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
