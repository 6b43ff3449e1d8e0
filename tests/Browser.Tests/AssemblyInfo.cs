[assembly: AspireElection.Suite(AspireElection.TestSuite.Topology)]
