namespace AspireElection;

/// <summary>Watches one seat for all who observe it.</summary>
internal interface ISeatWatch
{
    /// <summary>The newest that is known of the seat; null before the first look.</summary>
    Sighting? Newest { get; }

    /// <summary>Begins; tells the seat that there is something newer, and that it is over.</summary>
    void Begin();

    /// <summary>Nobody observes any more.</summary>
    void End();
}
