[assembly: AspireElection.IntegrationTier]
