using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Serialization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Serialization;

/// <summary>What an application's own actors send to those on other nodes.</summary>
public sealed class DoorTests
{
    private static readonly Key _key = Key.FromText("k");
    private static readonly byte[] _large = new byte[1 << 20];

    [Fact]
    public async Task Requests_and_replies_come_out_as_they_went_in()
    {
        using var system = ActorSystem.Create("door", ShardedKvExtension.DefaultConfig());
        object[] messages =
        [
            new Get(_key) { Tier = ReadTier.Lease },
            new Delete(_key) { Id = RequestId.FromText("order-17") },
            new CompareAndDelete(_key, new IfPresent()),
            new RegionRequest(new Delete(_key), TimeSpan.FromSeconds(3)) { Door = RequestDoor.Http },
            new Core.Requests.Done(new Revision(3)) { Mark = new ShardMark(new ShardId(2), new Revision(3), new ClusterId(Guid.NewGuid())) },
            new Rejected(RejectReason.OtherCluster, "another's"),
            new Rejected(RejectReason.FeatureLevel, "too new"),
            new Unavailable("nobody leads"),
            new Scan(new KeyRange(_key, null)) { After = _key, Limit = 7, Descending = true, Content = ScanContent.Keys, Tier = ReadTier.Eventual },
            new RegionRequest(new Scan(KeyRange.All), TimeSpan.FromSeconds(3)),
            new ManyAnswered([new Core.Requests.Done(new Revision(3)), new Unavailable("nobody leads")]),
            new TransactionDone(_key, [new Found("v"u8.ToArray(), new Revision(3)), new NotFound()]),
            new TransactionRefused(_key, new Rejected(RejectReason.NotANumber, "the key's value is 'dave'")),
            new Scanned([new ScannedRow(_key, new Revision(3), "v"u8.ToArray())], 1, _key)
            {
                Seen = SessionToken.Empty.With(new ShardMark(new ShardId(2), new Revision(3), new ClusterId(Guid.NewGuid()))),
            },
        ];

        Assert.All(messages, message =>
        {
            var serializer = Assert.IsAssignableFrom<SerializerWithStringManifest>(system.Serialization.FindSerializerFor(message));
            Assert.Equal(message, serializer.FromBinary(serializer.ToBinary(message), serializer.Manifest(message)));
        });
        await system.Terminate();
    }

    [Fact]
    public async Task A_tag_comes_back_with_its_type_and_value()
    {
        using var system = ActorSystem.Create("door", ShardedKvExtension.DefaultConfig());
        object[] tags = [17, 17L, "cart", Guid.NewGuid(), DayOfWeek.Friday, _key, (1, "a"), TimeSpan.MaxValue, true];

        Assert.All(tags, tag =>
        {
            var atRegion = Sent(new TaggedRequest(new Get(_key), tag));
            Assert.Equal(tag, Sent(new TaggedReply(new NotFound(), atRegion.Tag)).Tag);
        });
        await system.Terminate();

        T Sent<T>(T message)
        {
            var serializer = (SerializerWithStringManifest)system.Serialization.FindSerializerFor(message);
            return (T)serializer.FromBinary(serializer.ToBinary(message), serializer.Manifest(message));
        }
    }

    /// <summary>They may stand in an application's journal, which has no frames.</summary>
    [Fact]
    public async Task Nothing_is_left_out_but_by_remoting()
    {
        using var system = ActorSystem.Create("door", ShardedKvExtension.DefaultConfig());
        var serializer = (SerializerWithStringManifest)system.Serialization.FindSerializerFor(new Put(_key, _large));

        Assert.Equal(_large, ((Put)serializer.FromBinary(serializer.ToBinary(new Put(_key, _large)), "Q1")).Value);
        var many = (PutMany)serializer.FromBinary(serializer.ToBinary(new PutMany([new Put(_key, _large)]) { Id = RequestId.FromText("order-17") }), "Q1");
        Assert.Equal((RequestId.FromText("order-17"), _key), (many.Id!.Value, Assert.Single(many.Puts).Key));
        var sent = new Transaction([new Compare(_key, new IfValue(_large))], [new Increment(_key, 5)], [new Get(_key)]) { Id = RequestId.FromText("order-17") };
        var came = (Transaction)serializer.FromBinary(serializer.ToBinary(sent), "Q1");
        Assert.Equal((sent.Id, _key, _large.Length), (came.Id, came.If[0].Key, ((IfValue)came.If[0].Condition).Value.Length));
        Assert.Equal((sent.Then[0], sent.Else[0]), (Assert.Single(came.Then), Assert.Single(came.Else)));
        await system.Terminate();
    }

    [Fact]
    public async Task Another_nodes_region_answers_through_remoting_and_says_what_is_too_large_for_it()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1, remoting: true);
        using var application = ActorSystem.Create("shop", ConfigurationFactory.ParseString("""
            akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """).WithFallback(ShardedKvExtension.DefaultConfig()));
        var node = ((ExtendedActorSystem)cluster.System(0)).Provider.DefaultAddress;
        var region = application.ActorSelection($"{node}/system/sharded-kv-region");
        Task<KvReply> AskAsync(object request) => region.Ask<KvReply>(request, TimeSpan.FromSeconds(20));

        Assert.IsType<Core.Requests.Done>(await AskAsync(new Put(_key, "v"u8.ToArray())));
        Assert.Equal("v"u8.ToArray(), Assert.IsType<Found>(await AskAsync(new RegionRequest(new Get(_key), TestCluster.Patience))).Value.ToArray());

        var tag = new CartTag(17);
        Task<TaggedReply> TaggedAsync(KvRequest request) => region.Ask<TaggedReply>(
            new TaggedRequest(request, tag) { Deadline = TestCluster.Patience }, TimeSpan.FromSeconds(20));
        Assert.Equal(new TaggedReply(new NotFound(), tag), await TaggedAsync(new Get(Key.FromText("absent"))));
        var tooLarge = await TaggedAsync(new Put(_key, _large));
        Assert.Equal((tag, RejectReason.ValueBounds), (tooLarge.Tag, Assert.IsType<Rejected>(tooLarge.Reply).Reason));

        var refused = Assert.IsType<Rejected>(await AskAsync(new Put(_key, _large)));
        Assert.Equal(RejectReason.ValueBounds, refused.Reason);
        Assert.Contains("maximum-frame-size", refused.Detail, StringComparison.Ordinal);

        Assert.IsType<Core.Requests.Done>(await cluster[0].Store.AskAsync(new Put(_key, _large)));
        Assert.StartsWith("the value was found", Assert.IsType<Rejected>(await AskAsync(new Get(_key))).Detail, StringComparison.Ordinal);
        Assert.StartsWith("the write was applied", Assert.IsType<OutcomeUnknown>(await AskAsync(new PutHash(_key, "v"u8.ToArray()))).Reason, StringComparison.Ordinal);

        // A scan's answer ends where the message does, and goes on with the next one.
        var names = Enumerable.Range(0, 5).Select(at => Key.FromText($"part {at}")).ToArray();
        await Task.WhenAll(names.Select(name => cluster[0].Store.AskAsync(new Put(name, new byte[50_000]))));
        var scan = new Scan(KeyRange.Prefix("part"));
        var shown = new List<Key>();
        for (var after = default(Key?); shown.Count == 0 || after is not null;)
        {
            var part = Assert.IsType<Scanned>(await AskAsync(scan with { After = after }));
            Assert.InRange(part.Rows.Length, 1, 2);
            shown.AddRange(part.Rows.Select(row => row.Key));
            after = part.Next;
        }

        Assert.Equal(names, shown);
        Assert.Equal(2, Assert.IsType<ManyAnswered>(await AskAsync(new GetMany([names[0], Key.FromText("absent")]))).Replies.Length);
        Assert.StartsWith("the keys were read", Assert.IsType<Rejected>(await AskAsync(new GetMany([.. names]))).Detail, StringComparison.Ordinal);
        var moved = Assert.IsType<TransactionDone>(await AskAsync(new Transaction([new Compare(names[0], new IfPresent())], [new Delete(names[0]), new Get(names[1])], [])));
        Assert.Equal((null, 50_000), (moved.Conflict, Assert.IsType<Found>(moved.Replies[1]).Value.Length));
        Assert.StartsWith("the keys were read", Assert.IsType<Rejected>(await AskAsync(new Transaction([], [.. names.Select(name => new Get(name))], []))).Detail, StringComparison.Ordinal);
        Assert.IsType<Core.Requests.Done>(await cluster[0].Store.AskAsync(new Put(_key, _large)));
        Assert.StartsWith("the next key was found", Assert.IsType<Rejected>(await AskAsync(new Scan(KeyRange.Prefix(_key)))).Detail, StringComparison.Ordinal);
        await application.Terminate();
    }

    [Fact]
    public void Changes_that_do_not_fit_into_a_message_are_not_called_a_write()
    {
        var change = new KeyChange(ChangeKind.Put, _key, _large, new ShardMark(new ShardId(1), new Revision(1)));

        var reply = DoorCodec.ReadReply(DoorCodec.Write(new Watched([change], SessionToken.Empty), room: 1_000));

        Assert.StartsWith("changes were found", Assert.IsType<Rejected>(reply).Detail, StringComparison.Ordinal);
    }

    private sealed record CartTag(int Number);
}
