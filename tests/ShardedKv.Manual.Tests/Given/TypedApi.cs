using Akka.Actor;
using ShardedKv.Core.Requests;

namespace ShardedKv.Manual.Tests.Given;

public static class TypedApi
{
    public static IKvStore store => null!;

    public static ActorSystem system => null!;
}
