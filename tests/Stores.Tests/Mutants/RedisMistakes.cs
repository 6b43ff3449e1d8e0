using AspireElection.Stores.Tests.Redis;
using AspireElection.Tests.Mutants;

namespace AspireElection.Stores.Tests.Mutants;

/// <summary>What other lock and leader libraries on Redis do, put into the scripts of this one.</summary>
internal static class RedisMistakes
{
    private const string Scripts = "Redis/Scripts/";
    private const string Exact = "if redis.call('GET', seat) ~= token .. ':' .. me then return 0 end";
    private const string Whoever = "if not redis.call('GET', seat) then return 0 end";
    private const string HolderOnly =
        "if string.match(redis.call('GET', seat) or '', ':(.*)$') ~= me then return 0 end";

    /// <summary>Those that show by nothing happening, which takes as long as the facts' own bounds.</summary>
    public static IReadOnlyList<StoreMistake> ThatHang { get; } =
    [
        new(
            new(
                "a seat without an end",
                "SETNX and then EXPIRE, with a crash in between: nobody leads until somebody deletes the key",
                    new Edit(Scripts + "Acquire.lua", "'NX', 'PX', lease)", "'NX')"),
                    // Else whoever waits next gives the seat an end.
                    new Edit(Scripts + "Acquire.lua", "if held and redis.call('PTTL', seat) < 0", "if false")),
            Conforms("A_leader_that_stops_renewing_keeps_the_lease_until_it_expires_and_then_loses_it")),
    ];

    public static IReadOnlyList<StoreMistake> All { get; } =
    [
        new(new("renew without comparing the holder", "Oban: the renewal matched any row, two led for 19 days",
                new Edit(Scripts + "Renew.lua", Exact, Whoever)),
            Conforms("Another_candidate_cannot_renew_or_release_the_lease_with_the_holders_token")),
        new(
            new(
                "renew without comparing the term",
                "River before its rewrite: a past leader believed that it kept winning",
                    new Edit(Scripts + "Renew.lua", Exact, HolderOnly)),
            Conforms("The_holder_cannot_renew_or_release_the_lease_with_a_different_token")),
        new(new("release of whatever is there", "a plain DEL, as in most hand-written Redis locks",
                new Edit(Scripts + "HandOver.lua", Exact, Whoever)),
            Conforms("Releasing_a_term_twice_does_not_release_the_successors_lease")),
        new(new("release by holder only", "an old term of a node frees the seat of its newer one",
                new Edit(Scripts + "HandOver.lua", Exact, HolderOnly)),
            Conforms("An_older_term_cannot_renew_or_release_a_newer_term_of_the_same_candidate")),
        new(
            new(
                "SET without NX",
                "an older form of the file lease: look first, take then, and overwrite who was quicker",
                    new Edit(Scripts + "Acquire.lua", "if over and (mine or not held) then", "if over then"),
                    new Edit(
                        Scripts + "Acquire.lua",
                        "token .. ':' .. me, 'NX', 'PX', lease)",
                        "token .. ':' .. me, 'PX', lease)")),
            Conforms("A_waiter_is_not_granted_the_lease_until_the_leaders_last_renewal_expires")),
        new(new("token from a counter alone", "a wiped counter begins at 1 again, and old writers pass the fence",
                new Edit(
                    Scripts + "Acquire.lua",
                    "math.max(stored + 1, fenced + 1, tonumber(seen) + 1, tonumber(orphan) + 1, now)",
                    "stored + 1")),
            Conforms("Tokens_keep_increasing_after_the_store_loses_its_data")),
        new(new("token from the clock alone", "a server whose clock is behind hands out a token that was used",
                new Edit(
                    Scripts + "Acquire.lua",
                    "math.max(stored + 1, fenced + 1, tonumber(seen) + 1, tonumber(orphan) + 1, now)",
                    "now")),
            Conforms("A_token_exceeds_the_highest_token_the_candidate_has_seen_and_so_do_later_tokens")),
        new(
            new(
                "token not raised above the highest seen",
                "section 0 of the rules: over a wipe only a candidate remembers",
                    new Edit(Scripts + "Acquire.lua", "tonumber(seen) + 1, ", "")),
            Conforms("A_token_exceeds_the_highest_token_the_candidate_has_seen_and_so_do_later_tokens")),
        new(new("token kept in one record", "the one record may have been evicted",
                new Edit(Scripts + "Acquire.lua", "fenced + 1, ", "")),
            Loses("Tokens_keep_increasing_after_one_of_their_two_keys_is_evicted")),
        new(new("numbers through tostring", "Lua writes 1.79e+15 for a token of today",
                new Edit(Scripts + "Seat.lua", "return string.format('%.0f', number)", "return tostring(number)")),
            Conforms("A_free_lease_is_granted_immediately_and_anchored_during_the_acquire_call")),
        new(new("a known term forgotten over a wipe", "a wiped store hands out a seat that somebody still trusts in",
                new Edit(Scripts + "Acquire.lua", "then over = false end", "then over = true end")),
            Conforms("After_a_data_loss_a_candidate_waits_until_the_lease_that_it_observed_expires")),
        new(
            new(
                "a turn proves the end of all terms",
                "over a wipe the seat was given back by somebody who knew nothing",
                    new Edit(
                        Scripts + "Acquire.lua",
                        "if over and (mine or not held) then",
                        "if mine or (over and not held) then")),
            Loses("After_data_loss_a_reservation_does_not_shorten_the_wait_for_an_earlier_term")),
        new(
            new(
                "anchored before a wait",
                "the wait lasted a minute, so trust ended before it began; or the anchor is mended by a guess",
                    new Edit(
                        "Redis/Waiting/RedisQueueEntry.cs",
                        "var sentAt = clock.GetTimestamp();",
                        "var sentAt = _firstSentAt == 0 ? _firstSentAt = clock.GetTimestamp() : _firstSentAt;"),
                    new Edit(
                        "Redis/Waiting/RedisQueueEntry.cs",
                        "private volatile bool _reconnected;",
                        "private volatile bool _reconnected; private long _firstSentAt;")),
            Conforms("A_waiters_grant_is_anchored_after_the_previous_leaders_release")),
        new(new("hand-over to everyone", "a vacancy makes every node rush at once",
                new Edit(Scripts + "HandOver.lua", "    local receivers = publish('turn:' .. best, '')",
                    "    for _, each in ipairs(redis.call('ZRANGE', line, 0, -1)) do publish('turn:' .. each, '') end\n"
                    + "    local receivers = publish('turn:' .. best, '')")),
            HandsOver("A_release_wakes_one_of_fifty_waiters_at_the_cost_of_two_requests")),
        new(new("hand-over without a reservation", "a newcomer, or a worse waiter, is quicker than the successor",
                new Edit(
                    Scripts + "HandOver.lua",
                    "redis.call('SET', seat, 'reserved:' .. best, 'PX', receivers and grace or whole(lease))",
                    "redis.call('DEL', seat)")),
            new Fact(
                typeof(ReservationTests),
                "A_reserved_lease_cannot_be_acquired_by_another_candidate_even_with_a_higher_priority")),
        new(new("hand-over to the dead", "each dead waiter ahead costs the living a grace",
                new Edit(Scripts + "HandOver.lua", "if receivers ~= 0 then", "if true then")),
            HandsOver("A_release_skips_dead_waiters_without_extra_requests")),
        new(new("a fence that compares text", "'9' is above '10'",
                new Edit(Scripts + "Fence.lua", "tonumber(newest) > tonumber(token)", "newest > token")),
            Conforms("A_successor_keeps_earlier_values_and_replaces_only_the_keys_that_it_writes")),
        new(new("a fence without the holder", "over a wipe two terms of one number both write",
                new Edit(Scripts + "Fence.lua", " or (newest == token and writer ~= holder)", "")),
            Conforms("A_write_with_the_current_token_from_a_different_candidate_is_rejected")),
        new(new("a fence that forgets", "it compares, and keeps only the first token",
                new Edit(
                    Scripts + "Fence.lua",
                    "  redis.call('SET', fence, token .. ':' .. holder)",
                    "  redis.call('SETNX', fence, token .. ':' .. holder)")),
            Conforms("Writes_of_an_older_term_are_rejected_without_effect_once_a_newer_term_has_written")),
    ];

    private static Fact Conforms(string method) => new(typeof(RedisConformance), method);

    private static Fact HandsOver(string method) => new(typeof(HandoverTests), method);

    private static Fact Loses(string method) => new(typeof(LossTests), method);
}
