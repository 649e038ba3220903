using Akka.Actor;
using Akka.Persistence;

namespace ShardedKv.Persistence.Tests.Entities;

/// <summary>What a persistent actor can change.</summary>
public enum Change
{
    Event,
    Snapshot,
    DeletionOfEvents,
    DeletionOfSnapshots,
}

/// <summary>Asks a persistent actor whose state is the text of its events.</summary>
internal sealed class Diary(ActorSystem system, string id, Recovery? recovery = null)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static TheoryData<Change> Changes => [.. Enum.GetValues<Change>()];

    public IActorRef Actor { get; } = system.ActorOf(Props.Create(() => new Keeper(id, recovery ?? Recovery.Default)));

    public Task<string> ReadAsync() => Actor.Ask<string>(new Read(), Patience);

    /// <returns>Why the change has failed, or null if it has not.</returns>
    public async Task<string?> TryAsync(Change change, string text = "!") =>
        await Actor.Ask<string>(new Order(change, text), Patience) is { Length: > 0 } failure ? failure : null;

    /// <summary>Each letter is an event, and a star saves a snapshot.</summary>
    public async Task<Diary> WriteAsync(string letters)
    {
        foreach (var letter in letters)
        {
            Assert.Null(await TryAsync(letter == '*' ? Change.Snapshot : Change.Event, $"{letter}"));
        }

        return this;
    }

    private sealed record Read;

    private sealed record Order(Change Change, string Text);

    private sealed class Keeper(string id, Recovery recovery) : UntypedPersistentActor
    {
        private string _text = "";
        private IActorRef _asker = ActorRefs.Nobody;

        public override string PersistenceId => id;

        public override Recovery Recovery => recovery;

        protected override void OnRecover(object message) => _text = message switch
        {
            SnapshotOffer offer => $"{offer.Snapshot}*",
            string letter => _text + letter,
            _ => _text,
        };

        protected override void OnCommand(object message)
        {
            _asker = message is Order ? Sender : _asker;
            switch (message)
            {
                case Read:
                    Sender.Tell(_text);
                    break;
                case Order { Change: Change.Event } order:
                    Persist(order.Text, letter =>
                    {
                        _text += letter;
                        _asker.Tell("");
                    });
                    break;
                case Order { Change: Change.Snapshot }:
                    SaveSnapshot(_text.Replace("*", "", StringComparison.Ordinal));
                    break;
                case Order { Change: Change.DeletionOfEvents }:
                    DeleteMessages(LastSequenceNr);
                    break;
                case Order:
                    DeleteSnapshots(SnapshotSelectionCriteria.Latest);
                    break;
                default:
                    _asker.Tell(message switch
                    {
                        SaveSnapshotFailure failure => failure.Cause.Message,
                        DeleteMessagesFailure failure => failure.Cause.Message,
                        DeleteSnapshotsFailure failure => failure.Cause.Message,
                        _ => "",
                    });
                    break;
            }
        }

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
            _asker.Tell(cause.Message);
    }
}
