using System.Text;
using Akka.Cluster;
using Akka.Remote.TestKit;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.MultiNode.Tests;

/// <summary>An application's actor systems, which form one cluster and keep their data in one store.</summary>
public abstract class ShopSpec : KvMultiNodeSpec
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    protected ShopSpec(ThreeShops config, Type type)
        : base(config, type) => Akka.Cluster.Cluster.Get(Sys).Join(Node(Roles[0]).Address);

    /// <summary>Until all are members of the cluster, and the store serves here.</summary>
    protected async Task AwaitOpenAsync()
    {
        await AwaitAssertAsync(() => Assert.Equal(Roles.Count, Akka.Cluster.Cluster.Get(Sys).State.Members.Count(member => member.Status == MemberStatus.Up)), Patience);
        await AwaitServingAsync();
        EnterBarrier("open");
    }

    protected Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null) => Store.AskAsync(request, deadline ?? Patience);

    protected async Task PutAsync(string key, string value) =>
        Assert.IsType<Core.Requests.Done>(await AskAsync(new Put(Key.FromText(key), Encoding.UTF8.GetBytes(value))));

    protected async Task<string> GetAsync(string key) =>
        Encoding.UTF8.GetString(Assert.IsType<Found>(await AskAsync(new Get(Key.FromText(key)))).Value.Span);
}
