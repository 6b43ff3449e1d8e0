namespace AspireElection.Topology.Tests;

/// <summary>A folder with commands in the place of programs such as <c>docker</c>, which answer as a test wants it.</summary>
internal sealed class StandInPrograms : IDisposable
{
    private readonly string folder = OperatingSystem.IsWindows()
        ? throw Xunit.Sdk.SkipException.ForSkip("The stand-ins for programs are scripts of /bin/sh")
        : Directory.CreateTempSubdirectory("election-engine-").FullName;

    /// <summary>A PATH that has them first.</summary>
    public string Path => $"{folder}:{Environment.GetEnvironmentVariable("PATH")}";

    /// <param name="program">Its name.</param>
    /// <param name="answers">A branch of the shell's <c>case</c> for each command that does not succeed at once, such as <c>pull) exit 1 ;;</c>.</param>
    /// <returns>Its path.</returns>
    public string Add(string program, string answers)
    {
        var file = System.IO.Path.Combine(folder, program);
        File.WriteAllText(file, $"#!/bin/sh\necho \"$*\" >> '{file}.calls'\ncase $1 in\n{answers}\nesac\n");
        File.WriteAllText($"{file}.calls", "");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return file;
    }

    /// <summary>What it was asked.</summary>
    public string[] CallsOf(string program) => File.ReadAllLines(System.IO.Path.Combine(folder, $"{program}.calls"));

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
