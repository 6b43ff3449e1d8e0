using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using AspireElection.Stores;
using AspireElection.Stores.Files;

namespace AspireElection.Tests.Files;

/// <summary>File sharing as Windows enforces it. The packaging suite also runs this class under Wine.</summary>
public sealed class SharedFileTests : FolderFixture
{
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int DiskFull = unchecked((int)0x80070070);

    [Fact]
    public void A_file_that_is_open_for_writing_can_be_read()
    {
        var path = Create("term", "");
        using var writer =
            new FileStream(path, FileMode.Open, FileAccess.Write, SharedFile.Unrestricted, bufferSize: 0);
        writer.Write("content"u8);

        Assert.Equal("content", SharedFile.TryRead(path));
    }

    [Fact]
    public void An_election_folder_whose_parent_is_a_file_is_reported_as_unusable() =>
        Assert.Contains(
            "cannot be used",
            FileStore.FindFolderProblem(Path.Combine(Create("file", ""), "locks")),
            StringComparison.Ordinal);

    [Fact]
    public void A_missing_file_or_directory_reads_as_null()
    {
        Assert.Null(SharedFile.TryRead(Path.Combine(Folder, "missing")));
        Assert.Null(SharedFile.TryRead(Path.Combine(Folder, "missing", "term")));
    }

    [Fact]
    public void A_file_that_stays_locked_is_an_error_and_not_a_missing_file()
    {
        var path = Create("term", "content");
        using var scanner = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.None);

        Assert.Throws<IOException>(() => SharedFile.TryRead(path));
    }

    [Fact]
    public void A_file_operation_is_retried_while_the_file_is_in_use_until_it_succeeds()
    {
        var failures =
            new Queue<Exception>([new IOException("busy", SharingViolation), new UnauthorizedAccessException()]);

        Assert.Equal(
            "done",
            SharedFile.Retry(
                () => failures.TryDequeue(out var failure) ? throw failure : "done",
                SharedFile.IsBusyOnWindows,
                _ => { }));
    }

    [Fact]
    public void Retries_of_a_file_operation_end_after_about_a_second_with_the_original_error()
    {
        var delays = new List<int>();

        Assert.Throws<UnauthorizedAccessException>(() =>
            SharedFile.Retry<bool>(
                () => throw new UnauthorizedAccessException(), SharedFile.IsBusyOnWindows, delays.Add));
        Assert.InRange(delays.Sum(), 900, 1100);
    }

    [Fact]
    public void A_file_operation_that_fails_on_a_full_disk_is_not_retried() =>
        Assert.Throws<IOException>(() =>
            SharedFile.Retry<bool>(() => throw new IOException("full", DiskFull), SharedFile.IsBusyOnWindows, _ =>
                Assert.Fail("The operation was retried.")));

    [Fact]
    public async Task A_concurrent_reader_sees_only_complete_versions_while_a_file_is_replaced()
    {
        var (path, layout) = (Create("term", "version 0."), Layout);
        using var read = new SemaphoreSlim(0);
        var writer = Task.Run(async () =>
        {
            for (var version = 1; version <= 100; version++)
            {
                Assert.True(await read.WaitAsync(WaitTimeout));
                layout.Replace(path, $"version {version}.");
            }
        });

        while (!writer.IsCompleted)
        {
            Assert.Matches(@"^version \d+\.$", SharedFile.TryRead(path));
            read.Release();
            // Without POSIX renames, a reader that never pauses could have the file open whenever the writer retries
            // replacing it.
            await Task.Delay(1);
        }

        await writer;
        Assert.Equal("version 100.", SharedFile.TryRead(path));
    }

    [Fact]
    public async Task An_old_term_file_that_cannot_be_deleted_does_not_prevent_later_terms()
    {
        var store = CreateStore();
        await store.ReleaseAsync((await Acquire(store, CreateCandidacy("node-1"))).Term, TestCancellation);
        using var scanner = new FileStream(
            Directory.GetFiles(LeaseDirectory, "*.term").Single(), FileMode.Open, FileAccess.Read, FileShare.Read);

        for (var term = 0; term < 12; term++)
            await store.ReleaseAsync((await Acquire(store, CreateCandidacy("node-1"))).Term, TestCancellation);
    }

    [Fact]
    public async Task A_renewal_fails_cleanly_while_a_virus_scanner_holds_the_term_file_and_succeeds_afterwards()
    {
        Assert.SkipUnless(OperatingSystem.IsWindows(), "Only Windows lets a reader prevent a rename.");
        var store = CreateStore();
        var term = (await Acquire(store, CreateCandidacy("node-1"))).Term;

        using (new FileStream(
            Directory.GetFiles(LeaseDirectory, "*.term").Single(), FileMode.Open, FileAccess.Read, FileShare.Read))
            await Assert.ThrowsAsync<StoreUnavailableException>(async () =>
                await store.RenewAsync(term, LongLease, TestCancellation));

        Assert.Empty(Directory.GetFiles(Path.Combine(Layout.Root, "tmp")));
        Assert.Equal(RenewAnswer.Renewed, await store.RenewAsync(term, LongLease, TestCancellation));
    }

    [Fact]
    public void A_file_is_replaced_while_a_suspended_node_has_it_open()
    {
        Assert.SkipWhen(IsWine(), "Wine 8 does not implement renames with POSIX semantics.");
        var path = Create("term", "old");
        using var suspended =
            new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, SharedFile.Unrestricted));

        SharedFile.Replace(Create("next", "new"), path);

        Assert.Equal(("new", "old"), (SharedFile.TryRead(path), suspended.ReadToEnd()));
    }

    /// <summary>FileRenameInfo takes the same structure as FileRenameInfoEx, and Wine implements it.</summary>
    [Fact]
    [SupportedOSPlatform("windows")]
    public void Windows_accepts_the_memory_layout_of_the_file_rename_structure()
    {
        Assert.SkipUnless(OperatingSystem.IsWindows(), "This test calls the Win32 API.");
        const int fileRenameInfo = 3, replaceIfExists = 1;
        var path = Create("term-ä", "old");

        Assert.True(WindowsRename.TryRename(Create("next", "new"), path, fileRenameInfo, replaceIfExists));

        Assert.Equal([path], Directory.GetFiles(Folder));
        Assert.Equal("new", SharedFile.TryRead(path));
    }

    private static bool IsWine() =>
        OperatingSystem.IsWindows() &&
        NativeLibrary.TryGetExport(NativeLibrary.Load("ntdll.dll"), "wine_get_version", out _);

    private string Create(string name, string content)
    {
        var path = Path.Combine(Folder, name);
        File.WriteAllText(path, content);
        return path;
    }
}
