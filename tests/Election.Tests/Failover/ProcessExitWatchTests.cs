using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using AspireElection.Failover;
using AspireElection.Stores.Files;
using AspireElection.Stores.Records;
using AspireElection.Tests.Diagnostics;
using AspireElection.Tests.Records;
using AspireElection.Timing;

namespace AspireElection.Tests.Failover;

/// <summary>
/// Verifies that a leader's process counts as exited only when that is certain: its liveness socket is closed and the
/// process no longer exists.
/// </summary>
[Suite(TestSuite.Smoke)]
public sealed class ProcessExitWatchTests : IDisposable
{
    private readonly string _socketName = RandomNumberGenerator.GetHexString(LivenessSocket.Length, lowercase: true);
    private readonly Socket _socket;
    private readonly List<Process> _processes = [];

    public ProcessExitWatchTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux uses a liveness socket.");
        _socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        // Creating this process's own liveness socket also creates the folder that holds the sockets.
        Assert.NotNull(ProcessExitWatch.Channel.OwnName);
        // Bind under a temporary name and rename the file: disposing a socket deletes the bound path, whereas a killed
        // process leaves its socket file behind.
        _socket.Bind(LivenessSocket.EndPointOf(_socketName + "-"));
        File.Move(
            LivenessSocket.EndPointOf(_socketName + "-").ToString(), LivenessSocket.EndPointOf(_socketName).ToString());
    }

    public void Dispose()
    {
        _socket.Dispose();
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.Dispose();
        }

        File.Delete(LivenessSocket.EndPointOf(_socketName).ToString());
        File.Delete(LivenessSocket.OwnerFilePath(_socketName));
    }

    [Fact]
    public async Task A_process_exit_is_reported_to_existing_and_later_watchers()
    {
        var process = StartSleepProcess();
        WriteProcessFile(ProcessIdentity.Of(process.Id));
        _socket.Listen();
        var watch = ProcessExitWatch.WaitForExitAsync(_socketName);
        using (await _socket.AcceptAsync())
        {
            process.Kill();
            await process.WaitForExitAsync();
            // The exit is not reported while the liveness socket is open, because a child process may have inherited
            // the socket and may still be working.
            Assert.False(watch.IsCompleted);
        }

        _socket.Dispose();
        Assert.True(await watch);
        Assert.True(await ProcessExitWatch.WaitForExitAsync(_socketName));
    }

    [Theory]
    [InlineData("died")]
    [InlineData(null)]
    public async Task A_node_granted_the_lease_before_its_process_exit_watch_fires_records_how_the_term_ended(
        string? endReason)
    {
        var process = StartSleepProcess();
        WriteProcessFile(ProcessIdentity.Of(process.Id));
        // The leader's liveness socket stays open, so the process exit watch never fires.
        _socket.Listen();
        using var folder = new LockFolder();
        await using var store = new FileStore(folder.Path, BootClock.Instance);
        var held = await store.AcquireAsync(
            new Candidacy("jobs", new CandidateId("node-1", _socketName + _socketName), TimeSpan.FromMinutes(1)),
            default);
        await using var next = new Candidate("jobs", store, new ElectionOptions { NodeId = "node-2" });
        next.AddWork(_ => Task.CompletedTask);
        await next.StartAsync();
        using var watching = await _socket.AcceptAsync().WaitAsync(TimeSpan.FromSeconds(20));
        if (endReason is not null)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }

        await store.ReleaseAsync(held.Term, default);

        await Wait.UntilAsync(() => next.IsLeader, "the next node leads");
        var seen = next.Leadership!.Succession;
        Assert.Equal((endReason, "node-1"), (seen.EndReason, seen.Previous?.NodeId));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_exit_between_two_polls_is_a_failover_only_if_the_lease_was_not_released(bool isReleased)
    {
        var (process, records, log) = (StartSleepProcess(), new MemoryRecordStore(), new CapturingLogger());
        var (rarely, lease) = (TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5));
        WriteProcessFile(ProcessIdentity.Of(process.Id));
        _socket.Listen();
        await using RecordElectionStore one = new(records), two = new(records, new() { PollPeriod = rarely });
        var held = await one.AcquireAsync(new Candidacy("jobs", new("n1", _socketName + _socketName), lease), default);
        await using var next = new Candidate(
            "jobs", two, new ElectionOptions { NodeId = "n2", LeaseDuration = lease, RetryPeriod = rarely }, log);
        next.AddWork(_ => Task.CompletedTask);
        await next.StartAsync();
        using (await _socket.AcceptAsync().WaitAsync(TimeSpan.FromSeconds(20)))
        {
            await Wait.UntilAsync(async () => await one.CountWaitingAsync("jobs") == 1, "the next node waits");
            if (isReleased)
                await one.ReleaseAsync(held.Term, default);
            process.Kill();
            await process.WaitForExitAsync();
            _socket.Dispose();
        }

        await Wait.UntilAsync(() => next.IsLeader && (isReleased || IsFailoverLogged()), "the next node leads");
        Assert.Equal(!isReleased, IsFailoverLogged());
        Assert.Equal(isReleased, next.Leadership!.Succession.WasHandedOver);

        bool IsFailoverLogged() => log.Lines.Any(line => line.Contains("has exited", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_running_process_with_a_closed_liveness_socket_is_not_reported_as_exited()
    {
        WriteProcessFile(ProcessIdentity.Of(StartSleepProcess().Id));
        _socket.Dispose();
        Assert.False(await ProcessExitWatch.WaitForExitAsync(_socketName));
    }

    [Fact]
    public async Task A_full_backlog_on_the_liveness_socket_is_not_reported_as_a_process_exit()
    {
        WriteProcessFile(ProcessIdentity.Of(StartSleepProcess().Id));
        _socket.Listen(0);
        using var other = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await other.ConnectAsync(LivenessSocket.EndPointOf(_socketName));
        Assert.False(await ProcessExitWatch.WaitForExitAsync(_socketName).WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_zombie_process_is_reported_as_exited()
    {
        // The parent execs a program that never reaps its children.
        var parent = Start("sh", "-c", "sleep 600 & echo $!; exec sleep 600");
        var child = int.Parse((await parent.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        WriteProcessFile(ProcessIdentity.Of(child));
        // Until the parent shell has replaced itself with sleep, it would reap the killed child.
        await Wait.UntilAsync(
            () => File.ReadAllText($"/proc/{parent.Id}/cmdline").StartsWith("sleep", StringComparison.Ordinal),
            "the shell has become sleep");
        using (var process = Process.GetProcessById(child))
            process.Kill();
        await Wait.UntilAsync(
            () => File.ReadAllText($"/proc/{child}/stat").Contains(") Z ", StringComparison.Ordinal),
            "the child is a zombie");
        _socket.Dispose();
        Assert.True(await ProcessExitWatch.WaitForExitAsync(_socketName));
        Assert.True(Directory.Exists($"/proc/{child}"));
    }

    [Fact]
    public async Task A_process_whose_ID_was_reused_is_reported_as_exited()
    {
        WriteProcessFile(ProcessIdentity.Of(StartSleepProcess().Id) with { StartedAt = "1" });
        _socket.Dispose();
        Assert.True(await ProcessExitWatch.WaitForExitAsync(_socketName));
    }

    [Fact]
    public async Task A_process_of_another_machine_boot_or_container_is_not_reported_as_exited()
    {
        var process = StartSleepProcess();
        WriteProcessFile(ProcessIdentity.Of(process.Id) with { Scope = "another one" });
        process.Kill();
        _socket.Dispose();
        Assert.False(await ProcessExitWatch.WaitForExitAsync(_socketName));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("no note")]
    [InlineData("-1 2 3")]
    public async Task A_missing_or_invalid_process_identity_file_is_not_reported_as_a_process_exit(string? content)
    {
        if (content is not null)
            await File.WriteAllTextAsync(LivenessSocket.OwnerFilePath(_socketName), content);
        _socket.Dispose();
        Assert.False(await ProcessExitWatch.WaitForExitAsync(_socketName));
    }

    [Fact]
    public async Task A_deleted_liveness_socket_file_is_not_reported_as_a_process_exit()
    {
        var process = StartSleepProcess();
        WriteProcessFile(ProcessIdentity.Of(process.Id));
        File.Delete(LivenessSocket.EndPointOf(_socketName).ToString());
        process.Kill();
        Assert.False(await ProcessExitWatch.WaitForExitAsync(_socketName));
    }

    [Theory]
    [InlineData("0123456789ab", null)]
    [InlineData("0123456789abba9876543210", "0123456789ab")]
    [InlineData("pod.7.0123456789abba9876543210", "0123456789ab")]
    [InlineData("../../../../../../etc/pass", null)]
    [InlineData("0123456789ABBA9876543210", null)]
    public void An_incarnation_yields_a_liveness_socket_name_unless_it_is_malformed_or_from_an_older_version(
        string incarnation, string? socketName) => Assert.Equal(socketName, LivenessSocket.NameIn(incarnation));

    private void WriteProcessFile(ProcessIdentity process) =>
        File.WriteAllText(LivenessSocket.OwnerFilePath(_socketName), process.ToString());

    private Process StartSleepProcess() => Start("sleep", "600");

    private Process Start(string program, params string[] arguments)
    {
        var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        _processes.Add(process);
        return process;
    }
}
