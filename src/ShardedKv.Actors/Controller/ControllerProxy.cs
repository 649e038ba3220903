using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Controller;

/// <summary>Stands for the <see cref="ControllerActor"/> on every node, as the proxy of a cluster singleton does.
/// </summary>
/// <remarks>It sends a change through the meta group's log, and not to the controller's mailbox. So the change and its
/// answer outlast a controller whose node fails.</remarks>
internal sealed class ControllerProxy(IClusterOperator cluster) : UntypedActor
{
    public const string ActorName = "sharded-kv-controller";

    /// <summary>A change that takes longer is answered as pending, and goes on.</summary>
    private static readonly TimeSpan ChangeWait = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan QueryWait = TimeSpan.FromSeconds(10);

    private readonly HashSet<IActorRef> _subscribers = [];
    private Configuration? _newest;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case OperationBody change:
                _ = ChangeAsync(change).PipeTo(Sender, Self);
                break;
            case QueryConfiguration query:
                _ = QueryAsync(query.Number).PipeTo(Sender, Self);
                break;
            case SubscribeToConfigurations { Subscriber: { } subscriber }:
                if (_subscribers.Add(Context.Watch(subscriber)) && _newest is not null)
                {
                    subscriber.Tell(_newest);
                }

                break;
            case UnsubscribeFromConfigurations { Subscriber: { } subscriber }:
                _subscribers.Remove(Context.Unwatch(subscriber));
                break;
            case Terminated ended:
                _subscribers.Remove(ended.ActorRef);
                break;
            case MetaIs(var state):
                Publish(state);
                break;
            default:
                Sender.Tell(new Akka.Actor.Status.Failure(new ArgumentException(
                    $"The controller cannot handle this {message.GetType().Name}. It takes changes such as Join, Leave "
                    + "and Move, QueryConfiguration, and subscriptions. Requests for keys go to the region.")));
                break;
        }
    }

    private void Publish(MetaState state)
    {
        var news = _newest is { } last
            ? state.Configurations.Where(configuration => configuration.Number > last.Number)
            : state.Configurations.TakeLast(1);
        foreach (var configuration in news)
        {
            _newest = configuration;
            foreach (var subscriber in _subscribers)
            {
                subscriber.Tell(configuration);
            }
        }
    }

    // It is asynchronous so that a malformed change fails its caller's Ask, and not this actor.
    private async Task<OperationAnswer> ChangeAsync(OperationBody change) =>
        await cluster.ChangeAsync(new RequestId(Guid.NewGuid()), change, ChangeWait).ConfigureAwait(false);

    private async Task<Configuration> QueryAsync(long? number)
    {
        // A configuration never changes, so one that this node has needs no confirmation.
        if (number is { } asked && await cluster.KnownRecordAsync().ConfigureAwait(false) is { } known
            && known.ConfigurationOf(new ConfigNumber(asked)) is { } kept)
        {
            return kept;
        }

        var answer = await cluster.RecordAsync(QueryWait).ConfigureAwait(false);
        if (answer is not RecordAnswer.Confirmed { Record: var record })
        {
            throw new TimeoutException($"The controller did not answer: {((RecordAnswer.NotConfirmed)answer).Reason}.");
        }

        var newest = record.LastConfiguration();
        return number is not { } wanted ? newest
            : record.ConfigurationOf(new ConfigNumber(wanted)) ?? throw new KeyNotFoundException(
                $"There is no configuration {wanted}. The cluster keeps the numbers from "
                + $"{(record.Configurations.FirstOrDefault() ?? newest).Number.Value} to {newest.Number.Value}.");
    }
}
