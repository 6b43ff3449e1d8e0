using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using AspireElection.AppHost.Servers;

namespace AspireElection.Tests.Windows;

/// <summary>
/// Runs .NET assemblies on the Windows runtime under Wine. The Wine prefix and the runtime are kept in the user's
/// cache.
/// </summary>
public sealed class Wine : IAsyncDisposable
{
    private const string IcuVersion = "72.1.0.3";

    /// <summary>An apphost contains this text where the SDK writes the path of the application's assembly.</summary>
    private const string AssemblyPlaceholder = "c3ab8ff13720e8ad9047dd39466b3c8974e592c2fa383d4a3960714caef0c4f2";

    /// <summary>
    /// Keeps the Wine server running until standard input closes, so the server also exits if the test process is
    /// killed. Wine's background services start here, because they would otherwise inherit a test's pipes and keep them
    /// open.
    /// </summary>
    private const string SessionScript = """
        stop() { wineserver -k; wineserver -w; }
        [ -e "$WINEPREFIX/complete" ] || rm -rf "$WINEPREFIX"
        mkdir -p "$WINEPREFIX"
        stop
        trap stop EXIT
        trap exit HUP INT PIPE TERM
        rm -rf "$WINEPREFIX"/drive_c/users/*/Temp/* "$WINEPREFIX"/drive_c/users/*/AppData/Local/Temp/*
        { wineserver -p && WINEDLLOVERRIDES="$WINEDLLOVERRIDES;mscoree,mshtml=" wine wineboot; } \
          < /dev/null > "$WINEPREFIX.log" 2>&1 || exit
        touch "$WINEPREFIX/complete"
        echo ready
        cat
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(8);
    private static readonly string s_cache = Path.Combine(ServerCache.Folder, "wine");
    private static readonly string s_runtime = Path.Combine(s_cache, $"dotnet-{Environment.Version}-icu-{IcuVersion}");

    private Task? _starting;
    private Process? _session;

    /// <summary>
    /// The environment variable that makes an application load ICU, which Windows includes and Wine does not.
    /// </summary>
    public static (string Name, string Value) WithIcu => ("DOTNET_SYSTEM_GLOBALIZATION_APPLOCALICU", IcuVersion);

    /// <summary>A directory that is deleted with the fixture.</summary>
    public string Scratch { get; } = Directory.CreateTempSubdirectory("windows-tests-").FullName;

    public static string WindowsPath(string path) => "Z:" + path.Replace('/', '\\');

    /// <summary>Starts Wine on first use. Skips the current test if Wine is not available.</summary>
    public Task RequireAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The tests run Wine on Linux only.");
        Programs.Require("wine", () => FindOnPath("wineserver") is null ? null : FindOnPath("wine"));
        return _starting ??= StartSessionAsync();
    }

    /// <summary>Starts a framework-dependent assembly as a Windows process.</summary>
    internal WindowsProcess Start(string assembly, string[] arguments, params (string Name, string Value)[] variables)
    {
        var info = StartInfo("wine", [Deploy(assembly), .. arguments]);
        foreach (var name in info.Environment.Keys.Where(name => name.StartsWith("DOTNET_", StringComparison.Ordinal))
            .ToList())
            info.Environment.Remove(name);
        info.Environment["DOTNET_ROOT"] = WindowsPath(s_runtime);
        // Under Wine 8 the runtime crashes when it finalizes a dynamic method. With a generation 0 budget of 1 GB, no
        // test process allocates enough to trigger a garbage collection. Large objects must count against it too.
        info.Environment["DOTNET_GCgen0size"] = "40000000";
        info.Environment["DOTNET_GCLOHThreshold"] = "3F0000";
        info.Environment["DOTNET_gcConcurrent"] = "0";
        // The runtime limits the budget to half of a segment, which would be 128 MB by default.
        info.Environment["DOTNET_GCSegmentSize"] = "80000000";
        foreach (var (name, value) in variables)
            info.Environment[name] = value;
        return new WindowsProcess(info);
    }

    public async ValueTask DisposeAsync()
    {
        if (_session is not null)
        {
            _session.StandardInput.Close();
            await _session.WaitForExitAsync().WaitAsync(s_timeout);
            _session.Dispose();
        }

        Directory.Delete(Scratch, recursive: true);
    }

    private static string? FindOnPath(string program) =>
        Environment.GetEnvironmentVariable("PATH")
            ?.Split(':')
            .Select(directory => Path.Combine(directory, program))
            .FirstOrDefault(File.Exists);

    private async Task StartSessionAsync()
    {
        Directory.CreateDirectory(s_cache);
        // Concurrent test runs share the Wine prefix and would stop each other's Wine server, so a file lock serializes
        // them.
        _session =
            Process.Start(StartInfo("flock", ["--close", Path.Combine(s_cache, "lock"), "sh", "-c", SessionScript]))!;
        var line = await _session.StandardOutput.ReadLineAsync().WaitAsync(s_timeout);
        Assert.True(line == "ready", $"Wine did not start. See {Path.Combine(s_cache, "prefix.log")}.");
        if (File.Exists(Path.Combine(s_runtime, "complete")))
            return;
        var project =
            Path.Combine(Directory.CreateDirectory(Path.Combine(Scratch, "runtime")).FullName, "WindowsRuntime.csproj");
        File.Copy(
            Path.Combine(SourceFolder.Root, "tests", "Packaging.Tests", "Windows", "WindowsRuntime.proj"), project);
        await Command.SucceedAsync("dotnet", [
            "msbuild", project, "-restore", "-t:LayOut", "-nodeReuse:false",
            $"-p:RuntimeVersion={Environment.Version};IcuVersion={IcuVersion};Destination={s_runtime}"]);
    }

    private ProcessStartInfo StartInfo(string program, string[] arguments) => new(program, arguments)
    {
        WorkingDirectory = Scratch,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
        Environment =
        {
            ["WINEPREFIX"] = Path.Combine(s_cache, "prefix"),
            ["WINEDEBUG"] = "-all",
            // Wine must not add menu entries to the user's desktop, open windows on it, or start its debugger after a
            // crash.
            ["WINEDLLOVERRIDES"] = "winemenubuilder.exe=;winedbg.exe=",
            ["DISPLAY"] = "",
            ["WAYLAND_DISPLAY"] = "",
            // Wine encodes file names in the character set of the locale.
            ["LC_ALL"] = "C.UTF-8",
        },
    };

    /// <summary>
    /// Links an application's build output into a new directory, and adds a Windows executable and ICU.
    /// </summary>
    /// <returns>The path of the executable.</returns>
    private string Deploy(string assembly)
    {
        var name = Path.GetFileNameWithoutExtension(assembly);
        var directory = Path.Combine(Scratch, "apps", name);
        var executable = Path.Combine(directory, $"{name}.exe");
        if (File.Exists(executable))
            return executable;
        Directory.CreateDirectory(directory);
        string[] entries =
        [
            .. Directory.GetFileSystemEntries(Path.GetDirectoryName(assembly)!),
            .. Directory.GetFiles(Path.Combine(s_runtime, "icu")),
        ];
        foreach (var entry in entries)
            File.CreateSymbolicLink(Path.Combine(directory, Path.GetFileName(entry)), entry);

        // Wine 8 crashes when an exception unwinds through the runtime's native reflection frames. Reflection calls
        // through emitted IL have no such frames.
        var configurationFile = Path.Combine(directory, $"{name}.runtimeconfig.json");
        var configuration = JsonNode.Parse(File.ReadAllText(configurationFile))!;
        (configuration["runtimeOptions"]!["configProperties"] ??= new JsonObject())[
            "Switch.System.Reflection.ForceEmitInvoke"] = true;
        // The runtime configuration file is a symbolic link, and writing through it would change the build output.
        File.Delete(configurationFile);
        File.WriteAllText(configurationFile, configuration.ToJsonString());

        var image = File.ReadAllBytes(Path.Combine(s_runtime, "apphost.exe"));
        Encoding.UTF8.GetBytes($"{name}.dll\0")
            .CopyTo(image, image.AsSpan().IndexOf(Encoding.ASCII.GetBytes(AssemblyPlaceholder)));
        File.WriteAllBytes(executable, image);
        return executable;
    }
}
