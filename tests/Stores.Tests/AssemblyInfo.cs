[assembly: AspireElection.Suite(AspireElection.TestSuite.Stores)]
[assembly: AspireElection.Stores.Tests.LinuxOnly]
