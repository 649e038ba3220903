using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Regions;

/// <summary>Takes what the real region takes from the application's actors.</summary>
internal sealed class TestRegionActor : ReceiveActor
{
    public TestRegionActor(KvTestRegion region)
    {
        Receive<KvRequest>(request => Tell(region.Answer(request)));
        Receive<RegionRequest>(request => Tell(region.Answer(request.Request, request.Deadline)));
    }

    /// <summary>At once, when it is there: in the order of the requests, as far as they have nothing to wait for.</summary>
    private void Tell(Task<KvReply> answer)
    {
        if (answer.IsCompleted)
        {
            Sender.Tell(answer.Result);
        }
        else
        {
            answer.PipeTo(Sender);
        }
    }
}
