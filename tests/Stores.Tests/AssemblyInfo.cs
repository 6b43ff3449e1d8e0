[assembly: AspireElection.IntegrationTier]
[assembly: AspireElection.Stores.Tests.LinuxOnly]
