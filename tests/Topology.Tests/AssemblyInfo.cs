using AspireElection.Tests;

[assembly: Suite(TestSuite.Smoke)]
