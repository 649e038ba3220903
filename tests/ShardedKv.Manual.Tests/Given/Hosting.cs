using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Manual.Tests.Given;

public static class Hosting
{
    public static IClusterOperator cluster => null!;

    public static IKvStore store => null!;
}
