using AspireElection.Tests;

[assembly: Suite(TestSuite.Packaging)]
[assembly: LinuxOnly]
