[assembly: AspireElection.Suite(AspireElection.TestSuite.Smoke)]
