using AspireElection.Tests;

[assembly: Suite(TestSuite.Stores)]
[assembly: LinuxOnly]
