using AspireElection.Tests.Faults.Soaks;

// The entry point of ./test soak, which injects random faults for the requested duration.
return await SoakCommand.RunAsync(args);
