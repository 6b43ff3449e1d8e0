using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using AspireElection.Stores.Files;
using AspireElection.Timing;
using AspireElection.Workers;

namespace AspireElection.Neighbours;

/// <summary>A process counts as ended only where that is certain: its socket is closed, and it is gone.</summary>
public sealed class DeathWatchTests : IDisposable
{
    private readonly string _life = RandomNumberGenerator.GetHexString(LifeSocket.Length, lowercase: true);
    private readonly Socket _socket;
    private readonly List<Process> _processes = [];

    public DeathWatchTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The library detects the exit of a local leader only on Linux.");
        _socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        // Its folder is there once this process has a socket of its own.
        Assert.NotNull(LifeSocket.Name);
        // Under another name, which goes when the socket is closed here; what a killed process had stays.
        _socket.Bind(LifeSocket.At(_life + "-"));
        File.Move(LifeSocket.At(_life + "-").ToString(), LifeSocket.At(_life).ToString());
    }

    public void Dispose()
    {
        _socket.Dispose();
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.Dispose();
        }

        File.Delete(LifeSocket.At(_life).ToString());
        File.Delete(LifeSocket.NotePath(_life));
    }

    [Fact]
    public async Task It_is_told_when_the_process_ends_and_whoever_comes_later()
    {
        var process = Sleeper();
        Note(SeenProcess.Of(process.Id));
        _socket.Listen();
        var watch = DeathWatch.HasEndedAsync(_life);
        using (await _socket.AcceptAsync())
        {
            process.Kill();
            await process.WaitForExitAsync();
            // A child of it may have the socket still, and may work on.
            Assert.False(watch.IsCompleted);
        }

        _socket.Dispose();
        Assert.True(await watch);
        Assert.True(await DeathWatch.HasEndedAsync(_life));
    }

    [Theory]
    [InlineData("died")]
    [InlineData(null)]
    public async Task Who_is_granted_the_seat_before_its_watch_has_told_knows_a_death_from_a_release(string? ended)
    {
        var process = Sleeper();
        Note(SeenProcess.Of(process.Id));
        // It stays open, so the watch tells nothing.
        _socket.Listen();
        using var folder = new LockFolder();
        await using var store = new FileStore(folder.Path, BootClock.Instance);
        var held = await store.AcquireAsync(new Candidacy("jobs", new CandidateId("node-1", _life + _life), TimeSpan.FromMinutes(1)), default);
        await using var next = new Candidate("jobs", store, new ElectionOptions { NodeId = "node-2" });
        next.AddWork(_ => Task.CompletedTask);
        await next.StartAsync();
        using var watching = await _socket.AcceptAsync().WaitAsync(TimeSpan.FromSeconds(20));
        if (ended is not null)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }

        await store.ReleaseAsync(held.Term, default);

        await Wait.UntilAsync(() => next.IsLeader, "the next leads");
        var seen = next.Leadership!.Succession;
        Assert.Equal((ended, "node-1"), (seen.Ended, seen.Previous?.NodeId));
    }

    [Fact]
    public async Task A_process_that_lives_without_its_socket_has_not_ended()
    {
        Note(SeenProcess.Of(Sleeper().Id));
        _socket.Dispose();
        Assert.False(await DeathWatch.HasEndedAsync(_life));
    }

    [Fact]
    public async Task Where_too_many_listen_nothing_is_known()
    {
        Note(SeenProcess.Of(Sleeper().Id));
        _socket.Listen(0);
        using var other = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await other.ConnectAsync(LifeSocket.At(_life));
        Assert.False(await DeathWatch.HasEndedAsync(_life).WaitAsync(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task One_whose_parent_has_not_asked_for_its_end_has_ended()
    {
        // The parent becomes a program that never asks.
        var parent = Start("sh", "-c", "sleep 600 & echo $!; exec sleep 600");
        var child = int.Parse((await parent.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        Note(SeenProcess.Of(child));
        // Until its exec, the shell would reap the child.
        await Wait.UntilAsync(() => File.ReadAllText($"/proc/{parent.Id}/cmdline").StartsWith("sleep", StringComparison.Ordinal), "the shell has become sleep");
        using (var process = Process.GetProcessById(child))
            process.Kill();
        await Wait.UntilAsync(() => File.ReadAllText($"/proc/{child}/stat").Contains(") Z ", StringComparison.Ordinal), "the child is a zombie");
        _socket.Dispose();
        Assert.True(await DeathWatch.HasEndedAsync(_life));
        Assert.True(Directory.Exists($"/proc/{child}"));
    }

    [Fact]
    public async Task A_number_that_was_given_again_is_another_process()
    {
        Note(SeenProcess.Of(Sleeper().Id) with { StartedAt = "1" });
        _socket.Dispose();
        Assert.True(await DeathWatch.HasEndedAsync(_life));
    }

    [Fact]
    public async Task Of_another_machine_boot_or_container_nothing_is_known()
    {
        var process = Sleeper();
        Note(SeenProcess.Of(process.Id) with { World = "another one" });
        process.Kill();
        _socket.Dispose();
        Assert.False(await DeathWatch.HasEndedAsync(_life));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("no note")]
    [InlineData("-1 2 3")]
    public async Task Without_a_note_nothing_is_known(string? note)
    {
        if (note is not null)
            await File.WriteAllTextAsync(LifeSocket.NotePath(_life), note);
        _socket.Dispose();
        Assert.False(await DeathWatch.HasEndedAsync(_life));
    }

    [Fact]
    public async Task A_socket_that_is_gone_from_its_folder_says_nothing()
    {
        var process = Sleeper();
        Note(SeenProcess.Of(process.Id));
        File.Delete(LifeSocket.At(_life).ToString());
        process.Kill();
        Assert.False(await DeathWatch.HasEndedAsync(_life));
    }

    [Theory]
    [InlineData("0123456789ab", null)]
    [InlineData("0123456789abba9876543210", "0123456789ab")]
    [InlineData("pod.7.0123456789abba9876543210", "0123456789ab")]
    [InlineData("../../../../../../etc/pass", null)]
    [InlineData("0123456789ABBA9876543210", null)]
    public void An_incarnation_names_the_socket_unless_it_is_of_an_earlier_version(string incarnation, string? life) => Assert.Equal(life, LifeSocket.In(incarnation));

    private void Note(SeenProcess process) => File.WriteAllText(LifeSocket.NotePath(_life), process.ToString());

    private Process Sleeper() => Start("sleep", "600");

    private Process Start(string program, params string[] arguments)
    {
        var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        _processes.Add(process);
        return process;
    }
}
