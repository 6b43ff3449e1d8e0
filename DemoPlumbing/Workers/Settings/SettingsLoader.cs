using AspireElection.DemoPlumbing.Settings;
using AspireElection.Hosting;
using AspireElection.Stores.Files;
using AspireElection.Stores.Quorum.Storage;

namespace AspireElection.Workers.Settings;

/// <summary>Loads the settings of this process and writes any errors to standard error.</summary>
internal static class SettingsLoader
{
    /// <summary>Returns the settings, or null if the process must exit with <paramref name="exitCode"/>.</summary>
    public static WorkerSettings? Read(string[] arguments, out int exitCode)
    {
        exitCode = WorkerExit.InvalidSettingsExitCode;
        var environment = Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT")
            ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT") ?? Environments.Production;
        using var files = new ConfigurationManager();
        if (!TryAddFile(files, "appsettings.json") || !TryAddFile(files, $"appsettings.{environment}.json"))
            return null;

        var configuration = new ConfigurationBuilder().AddConfiguration(files).AddEnvironmentVariables().Build();
        var (settings, readProblems, help) =
            SettingsReader.Read(arguments, Environment.GetEnvironmentVariable, key => files[key], configuration);
        var problems = readProblems.ToList();
        var isDevelopment = environment.Equals(Environments.Development, StringComparison.OrdinalIgnoreCase);
        if (settings is not null && !isDevelopment && FindUnsafeFolder(settings) is { } unsafeFolder)
            problems.Add(unsafeFolder);
        else if (settings is { ClaimsPeer: true })
            PeerSlot.Claim(settings, problems);
        else if (settings is { Quorum: not null } && problems.Count == 0)
            PeerSlot.Reserve(settings);
        if (settings is { Store.Kind: "file" } && problems.Count == 0 &&
            FileStore.FindFolderProblem(settings.Store.Folder) is { } folderProblem)
            problems.Add($"{SharedSettings.LockDirectory.Flag} is '{settings.Store.Folder}': {folderProblem}");
        foreach (var problem in problems)
            Console.Error.WriteLine(problem.ReplaceLineEndings(" "));
        if (help)
        {
            Console.Write(SettingsTable.CommandLine.Help);
            exitCode = 0;
        }

        return problems.Count == 0 ? settings : null;
    }

    /// <summary>Describes a folder that the library refuses outside Development, under the name of its flag.</summary>
    private static string? FindUnsafeFolder(WorkerSettings settings)
    {
        if (settings.Store is { Kind: "file", HasExplicitFolder: false } && ContainerSigns.Find() is { } sign)
        {
            return $"{SharedSettings.LockDirectory.Flag} is required with the file store in a container ({sign}); " +
                "allowed: a folder on a volume that all workers share";
        }

        if (settings.Quorum is { DataDirectory: var folder } && TemporaryDirectory.Contains(folder))
        {
            return $"{SettingsTable.DataDirectory.Flag} is '{folder}', which is in the temporary folder; " +
                "allowed: a persistent folder, unless DOTNET_ENVIRONMENT is Development";
        }

        return null;
    }

    private static bool TryAddFile(ConfigurationManager files, string file)
    {
        try
        {
            files.AddJsonFile(Path.Combine(AppContext.BaseDirectory, file), optional: true);
            return true;
        }
        catch (InvalidDataException exception)
        {
            Console.Error.WriteLine(
                $"{file}: {exception.GetBaseException().Message.ReplaceLineEndings(" ")}; the file must be valid JSON");
            return false;
        }
    }
}
