using System.Diagnostics;
using System.Runtime.InteropServices;
using AspireElection.Stores.Files;
using AspireElection.Timing;

namespace AspireElection.Tests.Files;

/// <summary>
/// Tests unusable folders and full disks: the store reports a single-line error and leaves no partial files behind.
/// </summary>
public sealed class FolderErrorTests : FolderFixture
{
    [Fact]
    public void A_read_only_election_folder_causes_a_single_line_error_with_its_path()
    {
        var exception = AssertThrowsWithoutWriteAccess(() =>
            CreateStore().AcquireAsync(CreateCandidacy("node-1"), default).AsTask().GetAwaiter().GetResult());
        Assert.Contains($"'{Layout.Root}' cannot be used", exception.Message, StringComparison.Ordinal);
        Assert.Contains(
            "Choose a folder that this user may create and write", exception.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', exception.Message);
    }

    [Fact]
    public async Task Renewal_fails_while_the_folder_is_read_only_and_succeeds_once_it_is_writable_again()
    {
        var store = CreateStore();
        var grant = await Campaign(store, CreateCandidacy("node-1"));
        var exception = AssertThrowsWithoutWriteAccess(() =>
            store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), default).AsTask().GetAwaiter().GetResult());
        Assert.Contains(Layout.Root, exception.Message, StringComparison.Ordinal);
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(grant.Term, TimeSpan.FromMinutes(1), default));
    }

    [Fact, Suite(TestSuite.Smoke)]
    public async Task A_full_disk_is_reported_leaves_no_partial_files_and_renewal_resumes_once_space_is_freed()
    {
        Assert.SkipUnless(
            OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess &&
            Run("mount", "-t", "tmpfs", "-o", "size=128k", "none", Folder),
            "Requires Linux and permission to mount a small tmpfs.");
        try
        {
            await using var store = new FileStore(Folder, BootClock.Instance);
            var grant = await Campaign(store, CreateCandidacy("node-1"));
            var term = new Term("jobs", grant.Term.Candidate, grant.Term.Token);
            var filler = Path.Combine(Folder, "filler");
            FillDisk(filler);

            for (var attempt = 0; attempt < 10; attempt++)
            {
                var exception = await Assert.ThrowsAsync<StoreUnavailableException>(
                    () => store.RenewAsync(term, TimeSpan.FromMinutes(1), default).AsTask());
                Assert.Contains("No space left", exception.Message, StringComparison.Ordinal);
                Assert.Contains("has free space", exception.Message, StringComparison.Ordinal);
                Assert.DoesNotContain('\n', exception.Message);
            }

            Assert.Empty(Directory.GetFiles(Path.Combine(Layout.Root, "tmp")));
            // A candidate in another election fails to write its term file. The partial file must not block the lease.
            await Assert.ThrowsAsync<StoreUnavailableException>(() => store.AcquireAsync(
                new Candidacy("other", new CandidateId("node-2", "x"), TimeSpan.FromMinutes(1)), default).AsTask());
            if (Directory.Exists(Layout.LeaseOf("other")))
                Assert.Empty(Directory.GetFiles(Layout.LeaseOf("other"), "*.term"));
            File.Delete(filler);
            Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, TimeSpan.FromMinutes(1), default));
        }
        finally
        {
            Run("umount", "-l", Folder);
        }
    }

    [Fact]
    public async Task A_missing_election_folder_is_created()
    {
        await using var store = new FileStore(Path.Combine(Folder, "not", "there", "yet"), BootClock.Instance);
        await Campaign(store, CreateCandidacy("node-1")).WaitAsync(WaitTimeout);
    }

    private static void FillDisk(string filler)
    {
        var block = new byte[1024];
        using var stream = new FileStream(filler, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        try
        {
            while (stream.Length < 1 << 20)
                stream.Write(block);
            Assert.Fail("The test's tmpfs is larger than the requested size.");
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    private static bool Run(string command, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardError = true });
        return process!.WaitForExit(WaitTimeout) && process.ExitCode == 0;
    }

    /// <summary>
    /// Runs an operation while the folder is read-only, and returns its exception. Root can write anywhere, so in a
    /// privileged process the operation's thread uses the file permissions of user 65534.
    /// </summary>
    private StoreUnavailableException AssertThrowsWithoutWriteAccess(Action operation)
    {
        Assert.SkipWhen(
            Environment.IsPrivilegedProcess && !OperatingSystem.IsLinux(),
            "Only Linux lets one thread of a privileged process drop its file permissions.");
        Exception? thrown = null;
        SetWritable(false);
        var thread = new Thread(() =>
        {
            if (Environment.IsPrivilegedProcess)
                _ = SetFileUser(65534);
            thrown = Record.Exception(operation);
        });
        thread.Start();
        Assert.True(thread.Join(WaitTimeout));
        SetWritable(true);
        return Assert.IsType<StoreUnavailableException>(thrown);
    }

    private void SetWritable(bool writable)
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no Unix file modes.");
        }
        else
        {
            foreach (var path in Directory.GetFileSystemEntries(Folder, "*", SearchOption.AllDirectories)
                .Append(Folder))
            {
                var mode = File.GetUnixFileMode(path);
                File.SetUnixFileMode(
                    path,
                    writable
                        ? mode | UnixFileMode.UserWrite
                        : mode & ~(UnixFileMode.UserWrite | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite));
            }
        }
    }

    /// <summary>
    /// Sets the file system user of the calling thread only. The thread exits afterwards, so no reset is needed.
    /// </summary>
    [DllImport("libc", EntryPoint = "setfsuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetFileUser(uint user);
}
