using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;

namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>Callers and implementers of <see cref="IStoreDoor"/> from either release work together.</summary>
public sealed class DoorTests
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(3);
    private static readonly Get Read = new(Key.FromText("key"));
    private static readonly RequestId Id = RequestId.FromText("move");
    private static readonly Move Change = new(new ShardId(0), OneShard.Group);

    [Theory]
    [InlineData(typeof(FirstDoor)), InlineData(typeof(FirstExplicitDoor))]
    [InlineData(typeof(SecondDoor)), InlineData(typeof(SecondExplicitDoor))]
    public async Task A_door_answers_the_calls_of_both_releases(Type type)
    {
        var door = Create(type);

        Assert.Equal("00:00:03", TextOf(await door.AskAsync(Read, Wait)));
        Assert.Equal("00:00:03", TextOf(await door.AskAsync(Read, Wait, CancellationToken.None)));
        Assert.Same(ClusterStatus.Unknown, await door.StatusAsync(deadline: Wait));
        Assert.Same(ClusterStatus.Unknown, await door.StatusAsync(wait: Wait));
        Assert.IsType<OperationAnswer.Pending>(await door.ChangeAsync(Id, Change, Wait));
        Assert.IsType<OperationAnswer.Pending>(
            await ((Core.Operations.IClusterOperator)door).ChangeAsync(Id, Change, Wait));
    }

    [Theory, InlineData(typeof(FirstDoor)), InlineData(typeof(FirstExplicitDoor))]
    public async Task A_door_of_the_first_release_answers_its_callers_and_serves_http(Type type)
    {
        var door = Create(type);
        var settings = new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), Wait);
        await using var listener = await StoreListener.StartAsync(settings, door, NullLoggerFactory.Instance);
        using var http = new HttpClient { BaseAddress = listener.Address };

        var value = await http.GetStringAsync("/v1/kv/key");
        var configuration = ConfigurationJson.Read(await http.GetByteArrayAsync("/v1/configuration"));
        var query = QueryJson.Read(await http.GetByteArrayAsync("/v1/controller/query"));

        Assert.Equal(("00:00:03", 1, 1), (value, configuration.Shards.Length, query.Groups.Length));
        Assert.Equal("00:00:10", TextOf(await door.AskAsync(Read)));
#pragma warning disable CS0618 // The obsolete members are the subject.
        Assert.Same(OneShard.Meta, await door.MetaAsync());
        Assert.Equal(new MetaConfirmation.Confirmed(OneShard.Meta), await door.ConfirmedMetaAsync(deadline: Wait));
#pragma warning restore CS0618
    }

    [Fact]
    public Task A_door_that_implements_neither_form_throws_instead_of_ending_the_process() =>
        Assert.ThrowsAsync<InsufficientExecutionStackException>(() => Create(typeof(IncompleteDoor)).StatusAsync(Wait));

    private static IStoreDoor Create(Type type) => (IStoreDoor)Activator.CreateInstance(type)!;

    private static string TextOf(KvReply reply) => Encoding.UTF8.GetString(Assert.IsType<Found>(reply).Value.Span);
}
