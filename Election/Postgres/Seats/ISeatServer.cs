using AspireElection.Timing;

namespace AspireElection.Stores.Postgres;

/// <summary>What seats need of the server. The simulation has a server of its own behind this; all above it is what runs in production.</summary>
internal interface ISeatServer
{
    /// <summary>Opens a session that is ready to take seats with the lease of <paramref name="first"/>; creates the tables where they are missing.</summary>
    Task<ISeatSession> OpenAsync(Candidacy first, CancellationToken cancellationToken);

    /// <summary>From now on <paramref name="free"/> is called with each election whose seat was given back beside others, unless a message is lost.</summary>
    void Listen(Action<string> free);

    /// <summary>Writes down that the term has a longer lease.</summary>
    Task LongerLeaseAsync(Term term, TimeSpan lease, CancellationToken cancellationToken);
}

/// <summary>
/// A session that takes and holds seats, or waits for the end of another one that does. It never waits while it holds one: the server could not
/// end it then, however silent it is.
/// </summary>
internal interface ISeatSession : IAsyncDisposable
{
    bool IsOpen { get; }

    /// <summary>Takes those seats that are free; the answers are in the order of the wishes. Never to be asked for one that it holds.</summary>
    Task<TakeAnswer[]> TakeAsync(IReadOnlyList<Wish> wishes);

    /// <summary>Of no effect for seats that are free. Where it holds no other, who waits for its end is woken.</summary>
    Task GiveBackAsync(IReadOnlyList<HeldSeat> seats, bool isLast);

    /// <summary>Tells other processes who waits here, for as long as this session lives, and all observers to look at these seats.</summary>
    Task TellAsync(IReadOnlyList<WaiterChange> waiters, IReadOnlyList<string> elections);

    /// <summary>One heartbeat for all seats; false when another backend answered, one that holds none of them.</summary>
    Task<bool> BeatAsync(TimeSpan lease);

    /// <summary>Waits until the holder's lock is free, unless it has let one of these seats go. False when that took too long for one statement.</summary>
    Task<bool> WaitAsync(long holder, IReadOnlyList<Candidacy> waiting);

    /// <summary>Until it is woken or it is time, or with the reason as soon as the session has ended. Not thrown: two lead for as long as that takes.</summary>
    Task<Exception?> IdleAsync(Wake wake, long until);

    /// <summary>Ends whatever is under way, and with it the session. Never blocks.</summary>
    void Abort();
}
