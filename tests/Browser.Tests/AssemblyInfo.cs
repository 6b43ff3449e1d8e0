using AspireElection.Tests;

[assembly: Suite(TestSuite.Topology)]
