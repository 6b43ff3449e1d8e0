namespace AspireElection;

/// <summary>Receives what a store reports about connections through a <see cref="Candidacy"/>.</summary>
internal interface ICandidacyListener
{
    /// <inheritdoc cref="Candidacy.RenewNow"/>
    void Doubt();

    /// <inheritdoc cref="Candidacy.Disconnected"/>
    void Disconnected(Term term);

    /// <inheritdoc cref="Candidacy.Superseded"/>
    void Superseded(Term term);

    /// <inheritdoc cref="Candidacy.MayReplace"/>
    bool MayReplace(Leader leader);

    /// <inheritdoc cref="Candidacy.CannotReplace"/>
    void CannotReplace(string error);

    /// <inheritdoc cref="Candidacy.ReportLimitation"/>
    void ReportLimitation(string limitation);
}
