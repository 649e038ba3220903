// The AWS SDK takes its settings from the environment, which all tests of the process share.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
