namespace AspireElection.Benchmarks.Contenders;

/// <summary>Who stands in line for a seat: a candidate of the library, or what people elect with instead. It ends with its process.</summary>
internal interface IContender
{
    /// <summary>Lines up, or takes the seat where nobody has it; returns when it stands in the line or leads.</summary>
    Task StandAsync();

    /// <summary>Gives the seat to who waits, and does not line up again by itself.</summary>
    Task ResignAsync();
}
