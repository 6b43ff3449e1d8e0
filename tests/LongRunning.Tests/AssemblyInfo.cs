using AspireElection.Tests;

[assembly: Suite(TestSuite.Timing)]
