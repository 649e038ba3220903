using ShardedKv.Core.Operations;

namespace ShardedKv.Manual.Tests.Given;

public static class Recovery
{
    public static IClusterOperator cluster => null!;
}
