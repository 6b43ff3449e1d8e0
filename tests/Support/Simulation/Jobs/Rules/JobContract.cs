using AspireElection.Jobs;

namespace AspireElection.Tests.Jobs.Rules;

/// <summary>What the docs promise about when a job runs. It sees only events, and never the plan.</summary>
internal sealed class JobContract(string name, JobSchedule schedule, JobRetry policy, DateTimeOffset start)
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMicroseconds(1);

    private DateTimeOffset? _occurrence = schedule.Expression is not null ? schedule.NextAfter(start)
        : schedule.IsManual ? null
        : start;
    private DateTimeOffset? _retryAt;
    private DateTimeOffset? _passedInPause;
    private DateTimeOffset? _missedDuringRequest;
    private (DateTimeOffset Earliest, DateTimeOffset Latest) _hold;
    private DateTimeOffset _retryBy;
    private DateTimeOffset _pausedAt;
    private int _failures;
    private int _crashes;
    private bool _hasCrashed;
    private bool _hasFailed;
    private bool _isPaused;
    private bool _isRequested;
    private bool _wasRequested;
    private bool _isNewRequest;
    private bool _isExempt;
    private (DateTimeOffset Time, int Attempts, bool IsScheduled)? _open;

    /// <summary>Applies the start window. It comes before each decision.</summary>
    public void OnTime(DateTimeOffset now)
    {
        if (_isPaused || schedule.StartWindow is not { } window)
            return;
        var hasRetry = _retryAt is not null;
        if (hasRetry && !_isExempt && (now > _retryBy ? now : _retryBy) - _open!.Value.Time > window)
            _retryBy = DateTimeOffset.MaxValue;
        if (now >= _occurrence && Latest(now) is var missed && now - missed > window)
        {
            _occurrence = schedule.NextAfter(now);
            if (!hasRetry || !_isExempt)
                (_open, _retryAt, _isExempt) = ((missed, 0, true), null, false);
            else
                _missedDuringRequest = missed;
        }
    }

    public void OnCanceled() => (_failures, _crashes, _retryAt, _hold) = (0, 0, null, default);

    public void OnRequested() => _isRequested = _isNewRequest = true;

    public void SetPaused(bool isPaused, DateTimeOffset now)
    {
        _isPaused = isPaused;
        if (isPaused)
        {
            _pausedAt = now;
            return;
        }

        // What was due before the pause continues, unless a later occurrence has passed.
        var firstSkipped = _occurrence <= _pausedAt ? FirstAfter(_pausedAt) : _occurrence;
        if (firstSkipped < now)
        {
            // Whether the latest occurrence is listed depends on the schedule, and on the room in the list.
            _passedInPause = schedule.Expression is null ? null : Latest(now);
            if (!_isRequested)
                (_open, _isExempt) = (null, false);
            _occurrence = FirstAfter(now);
            _retryAt = null;
        }

        // The exact time of a later retry is unknown, so it may or may not have come due during the pause.
        if (_hasFailed && _retryAt < now)
            (_retryAt, _retryBy) = (_retryBy < now && _retryAt > _pausedAt ? null : _retryAt, DateTimeOffset.MaxValue);
    }

    public void OnIdleUntil(DateTimeOffset now)
    {
        Require(!_isRequested, "a request was not served", now);
        if (_isPaused || now <= _hold.Latest + Tolerance)
            return;
        Require(!(now > _occurrence + Tolerance), $"the run of {_occurrence:O} did not start", now);
        Require(_retryAt is null || now - Tolerance <= _retryBy, $"the retry of {_retryAt:O} did not start", now);
    }

    public void OnStarted(DateTimeOffset now, DateTimeOffset time, int attempt)
    {
        var isScheduled = now >= _occurrence;
        _isExempt = _isRequested || (_isExempt && !isScheduled);
        Require(_isExempt || !(now - time > schedule.StartWindow), "a run started after its window", now);
        if (_open is null && time == _passedInPause)
            _open = (time, 0, true);
        if (isScheduled || time == _passedInPause)
            _passedInPause = null;
        // A request may start afresh only if no scheduled run is unfinished.
        (DateTimeOffset Time, int Attempts, bool) expected = isScheduled ? (Latest(now), 1, true)
            : _isNewRequest && _open is not { IsScheduled: true } && attempt == 1 ? (now, 1, false)
            : _open!.Value with { Attempts = _open.Value.Attempts + 1 };
        Require(
            (time - expected.Time).Duration() <= Tolerance && attempt == expected.Attempts,
            $"attempt {attempt} for {time:O} should be {expected}",
            now);
        (_open, _isNewRequest) = (expected, false);
        if (!_isRequested)
        {
            Require(!_isPaused, "a paused job started", now);
            Require(isScheduled || now + Tolerance >= _retryAt, "a run has no schedule, retry or request", now);
            Require(now + Tolerance >= _hold.Earliest, "a job that keeps crashing did not wait", now);
        }

        if (_isRequested || isScheduled)
            _failures = 0;
        if (isScheduled)
        {
            _occurrence = schedule.Period is not { } period ? schedule.NextAfter(now)
                : now - _occurrence < period / 2 ? _occurrence + period
                : now + period;
        }

        (_wasRequested, _isRequested, _retryAt, _hold) = (_isRequested, false, null, default);
    }

    /// <param name="outcome">Null for a crash.</param>
    /// <param name="duration">The duration of the run.</param>
    /// <param name="now">The end of the run.</param>
    public void OnEnded(RunOutcome? outcome, TimeSpan duration, DateTimeOffset now)
    {
        _hasCrashed = outcome is null;
        _hasFailed = outcome == RunOutcome.Failed;
        if (outcome == RunOutcome.Done)
        {
            (_failures, _crashes) = (0, 0);
            _open = _missedDuringRequest > _open!.Value.Time ? (_missedDuringRequest.Value, 0, true) : null;
        }
        else if (outcome == RunOutcome.Canceled)
        {
            OnCanceled();
        }
        else if (outcome == RunOutcome.Failed)
        {
            var isStable = duration >= TimeSpan.FromMinutes(1) && duration >= policy.InitialDelay * 10;
            _crashes = isStable ? 0 : _crashes;
            // The first retry is prompt. Each further failure, however slow, must relieve the failing server more.
            _retryAt = ++_failures > policy.MaxRetries ? null : now + Limit(policy.InitialDelay * _failures);
            _retryBy = now + (_failures == 1 ? policy.InitialDelay : policy.MaxDelay);
        }
        else
        {
            _crashes += _hasCrashed ? 1 : 0;
            var repeats = policy.MaxRetries != 0 && !(_hasCrashed && _crashes - 2 > policy.MaxRetries);
            (_retryAt, _retryBy) = (repeats ? now : null, now);
            _isRequested = _wasRequested && repeats && _crashes < 3;
        }
    }

    public void OnTermStarted(DateTimeOffset now)
    {
        if (_hasCrashed && _retryAt is not null)
            _retryAt = _retryBy = now;
        if (_hasCrashed && _crashes >= 3)
        {
            var delay = Limit(policy.InitialDelay * Math.Pow(2, Math.Min(_crashes - 3, 20)));
            _hold = (now + (delay / 2), now + delay);
        }

        _hasCrashed = false;
    }

    private DateTimeOffset? FirstAfter(DateTimeOffset time) => schedule.Period is { } period
        ? _occurrence + (period * (((time - _occurrence!.Value).Ticks / period.Ticks) + 1))
        : schedule.NextAfter(time);

    private DateTimeOffset Latest(DateTimeOffset now)
    {
        var latest = _occurrence!.Value;
        if (schedule.Expression is null)
            return latest;
        if (schedule.NextAfter(now.AddMinutes(-1)) is { } recent && recent <= now)
            latest = recent;
        while (schedule.NextAfter(latest) is { } next && next <= now)
            latest = next;
        return latest;
    }

    private TimeSpan Limit(TimeSpan delay) => delay < policy.MaxDelay ? delay : policy.MaxDelay;

    private void Require(bool condition, string violation, DateTimeOffset now)
    {
        if (!condition)
            Assert.Fail($"{name}: at {now:O}, {violation}");
    }
}
