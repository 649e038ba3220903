using ShardedKv.Core.Operations;

namespace ShardedKv.Manual.Tests.Given;

public static class Hosting
{
    public static IClusterOperator cluster => null!;
}
