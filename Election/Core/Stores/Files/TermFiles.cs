using System.Globalization;
using AspireElection.Timing;

namespace AspireElection.Stores.Files;

/// <summary>The latest term of an election, as one process sees it.</summary>
/// <param name="Number">The number of the term file, or 0 if there is none.</param>
/// <param name="Text">The content of the term file.</param>
/// <param name="Record">The parsed content of the term file, or null if it is invalid.</param>
/// <param name="SeenAt">The timestamp at which this process first saw this content of the term file.</param>
internal sealed record LastTerm(long Number, string Text, TermRecord? Record, long SeenAt)
{
    public bool IsSameAs(LastTerm? other) => other is not null && Number == other.Number && Text == other.Text;

    public Sighting ToSighting(TimeProvider clock) => Record is { Released: false } record
        ? new Sighting(record.Leader, SeenAt + record.Lease.ToTicksOf(clock))
        : new Sighting(null, SeenAt, Record is not null);
}

/// <summary>The terms of one election. Each is a numbered file, and the highest number is the current term.</summary>
/// <remarks>
/// <para>
/// There is no lock that a suspended process could hold. A term starts with the exclusive creation of the next file,
/// and its holder renews it by rewriting that file, which no other node writes. A renewal and a takeover therefore
/// write different files, and both follow Dekker's rule: write first, then read what the other side would have written.
/// </para>
/// <list type="bullet">
/// <item>
/// To renew term n, the holder (R1) replaces file n with a new version and (R2) lists the folder. The renewal succeeds
/// if there is no number above n; otherwise the lease is lost.
/// </item>
/// <item>
/// A candidate that has seen the same version of n for a whole lease duration (T1) creates and writes n+1, and (T2)
/// reads n again and lists the folder. It acquires the lease if n is unchanged and there is no number above n+1;
/// otherwise it withdraws its file.
/// </item>
/// </list>
/// <para>
/// If the renewal succeeded, R2 preceded T1, so R1 preceded T2: the candidate reads the new version and withdraws. If
/// the takeover succeeded, T2 preceded R1, so T1 preceded R2: the holder sees n+1 and has lost. Both can fail, which
/// frees the lease after one lease duration, but they can never both succeed. The same argument applies one number
/// higher to a creator that is suspended at any point: either it finds a higher number, or its successor finds that its
/// content changed. The holder of n+1 measures its trust window from before T1, and its challengers measure its lease
/// from after T1.
/// </para>
/// <para>
/// In an empty folder, the first number is derived from the time, and its creator acquires the lease only if there is
/// no other file. A write that was delayed while the folder was emptied then lands below the new terms. If numbering
/// restarted at 1, it could overwrite one of them, and a late release would free a lease that another node holds.
/// </para>
/// </remarks>
internal sealed class TermFiles(ILeaseFolder folder, TimeProvider clock)
{
    private const string Extension = ".term";

    /// <summary>
    /// The number of previous term files to keep. Older files matter only to a candidate that was suspended for that
    /// many terms.
    /// </summary>
    private const int RetainedTerms = 8;

    /// <summary>
    /// The number of the first term file is rounded down to 100 ms, so that concurrent candidates compete for the same
    /// file.
    /// </summary>
    private const long FirstNumberGranularity = 100_000;

    private readonly Lock _gate = new();
    private LastTerm _last = new(0, string.Empty, null, 0);
    private Task _rewriting = Task.CompletedTask;

    public async ValueTask<LastTerm> ReadLatestAsync()
    {
        // Only a wipe of the store deletes the highest-numbered term file, so a few retries are enough.
        for (var attempt = 0; ; attempt++)
        {
            var number = await HighestAsync();
            var text = number == 0 ? string.Empty : await folder.ReadAsync(NameOf(number));
            if (text is null && attempt < 3)
                continue;
            lock (_gate)
            {
                // Take the timestamp after reading the term file, so that the lease is measured from a time when this
                // version of the file was already written.
                var last = new LastTerm(
                    number, text ?? string.Empty, TermRecord.Parse(text ?? string.Empty), clock.GetTimestamp());
                return last.IsSameAs(_last) ? _last : _last = last;
            }
        }
    }

    /// <summary>
    /// Returns the number of the first term in an empty folder. It exceeds the numbers from before a wipe, unless all
    /// clocks were set back.
    /// </summary>
    public static long FirstNumber(long highestToken, DateTimeOffset now) =>
        FencingToken.NextAt(0, highestToken, now) / FirstNumberGranularity * FirstNumberGranularity;

    /// <summary>
    /// Tries to start the term after <paramref name="last"/>. Returns null if another candidate won the race.
    /// </summary>
    public async ValueTask<Grant?> TryAcquireAsync(LastTerm last, Candidacy candidacy)
    {
        var anchor = clock.GetTimestamp();
        var number = last.Number == 0 ? FirstNumber(candidacy.HighestToken, clock.GetUtcNow()) : last.Number + 1;
        // Check again that there is no term file, because a candidate that was suspended since its read would end a new
        // term by creating a higher-numbered file, even if it then withdrew.
        if (last.Number == 0 && await HighestAsync() != 0)
            return null;
        if (await WriteAsync(number, candidacy) is not { } record)
            return null;
        var unchanged = last.Number == 0 || await folder.ReadAsync(NameOf(last.Number)) == last.Text;
        // Also verify this candidate's own term file: if the folder was emptied, a file with the same number may now
        // belong to another node.
        if (!unchanged || !await IsHighestAsync(number) || (last.Number == 0 && !await IsOnlyAsync(number)) ||
            await folder.ReadAsync(NameOf(number)) != record.ToText())
        {
            await WithdrawAsync(number, record.ToText());
            return null;
        }

        await RemoveBelowAsync(number - RetainedTerms);
        return new Grant(new Term(candidacy.Election, candidacy.Id, record.Token), anchor)
        {
            PreviousTermReleased = last.Record is { Released: true } ? true : null,
        };
    }

    /// <summary>Rewrites the file of a term if it is still the latest.</summary>
    /// <returns>False if the term was not the latest, either before or immediately after the write.</returns>
    public ValueTask<bool> RewriteAsync(Term term, Func<TermRecord, TermRecord> change)
    {
        // Rewrites of the term file are serialized, so that an abandoned renewal cannot overwrite a later release.
        lock (_gate)
        {
            var rewriting = RewriteAsync(_rewriting, term, change);
            _rewriting = rewriting;
            return new ValueTask<bool>(rewriting);
        }
    }

    /// <summary>
    /// Returns the fencing tokens of the terms in the folder. The store has lost no data since any of these terms.
    /// </summary>
    public async ValueTask<IReadOnlyList<long>> TokensAsync()
    {
        var tokens = new List<long>();
        foreach (var number in await NumbersAsync())
        {
            if (TermRecord.Parse(await folder.ReadAsync(NameOf(number)) ?? string.Empty) is { } record)
                tokens.Add(record.Token);
        }

        return tokens;
    }

    private async Task<bool> RewriteAsync(Task before, Term term, Func<TermRecord, TermRecord> change)
    {
        await before.ConfigureAwait(
            ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        var number = await HighestAsync();
        if (TermRecord.Parse(await folder.ReadAsync(NameOf(number)) ?? string.Empty) is not { } record ||
            !record.IsHeldUnder(term))
            return false;
        await folder.ReplaceAsync(NameOf(number), (change(record) with { Version = record.Version + 1 }).ToText());
        return await IsHighestAsync(number);
    }

    private async ValueTask<TermRecord?> WriteAsync(long number, Candidacy candidacy)
    {
        using var file = await folder.CreateAsync(NameOf(number));
        // Another candidate created the term file first.
        if (file is null)
            return null;
        var text = string.Empty;
        try
        {
            // Choose the fencing token after creating the term file, so that the next term file's creator either reads
            // the token or forces this candidate to withdraw.
            var stored = (await TokensAsync()).DefaultIfEmpty().Max();
            var now = clock.GetUtcNow();
            var token = FencingToken.NextAt(stored, candidacy.HighestToken, now);
            var record = new TermRecord(
                1, token, candidacy.Id.NodeId, candidacy.Id.Incarnation, candidacy.Address, candidacy.LeaseDuration,
                now);
            text = record.ToText();
            await file.WriteAsync(text);
            return record;
        }
        catch (StoreUnavailableException)
        {
            // On a full disk, an empty term file left behind would block all candidates for one lease duration.
            await WithdrawAsync(number, text);
            throw;
        }
    }

    /// <summary>
    /// Deletes the file of a term that was not granted, unless another node wrote that file after a wipe.
    /// </summary>
    private async ValueTask WithdrawAsync(long number, string text)
    {
        var found = await folder.ReadAsync(NameOf(number));
        if (found is not null && text.StartsWith(found, StringComparison.Ordinal))
            await folder.DeleteAsync(NameOf(number));
    }

    private async ValueTask RemoveBelowAsync(long number)
    {
        foreach (var old in (await NumbersAsync()).Where(n => n < number))
            await folder.DeleteObsoleteAsync(NameOf(old));
    }

    /// <summary>
    /// Whether no term file has a higher number. It also probes the next number directly, because a listing can miss
    /// files while the folder changes.
    /// </summary>
    private async ValueTask<bool> IsHighestAsync(long number) =>
        await HighestAsync() == number && !await folder.ExistsAsync(NameOf(number + 1));

    private async ValueTask<bool> IsOnlyAsync(long number) => (await NumbersAsync()).All(n => n == number);

    private async ValueTask<long> HighestAsync() => (await NumbersAsync()).DefaultIfEmpty().Max();

    private async ValueTask<IEnumerable<long>> NumbersAsync() => (await folder.ListAsync(Extension))
        .Select(n =>
            long.TryParse(
                Path.GetFileNameWithoutExtension(n), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : 0)
        .Where(n => n > 0);

    private static string NameOf(long number) => number.ToString("D16", CultureInfo.InvariantCulture) + Extension;
}
