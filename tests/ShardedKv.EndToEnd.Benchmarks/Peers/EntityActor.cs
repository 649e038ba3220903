using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>A persistent actor whose events and snapshots are bytes that do not compress. It gets commands as text,
/// so that every serializer can send them, and answers each with its last sequence number.</summary>
internal sealed class EntityActor : UntypedPersistentActor
{
    public const string Tag = "followed";
    public const string Report = "report";
    public const string Persists = "persist";
    public const string PersistsTagged = "persist tagged";
    public const string PersistsLarge = "persist large";
    public const string Saves = "save";
    public const string SavesLarge = "save large";

    private const int EventBytes = 200;
    private const int LargeEventBytes = 10_000;
    private const int SnapshotBytes = 2_000;
    private const int LargeSnapshotBytes = 1_000_000;

    private IActorRef _saving = ActorRefs.Nobody;

    public EntityActor(string id) => PersistenceId = id;

    public override string PersistenceId { get; }

    public static byte[] NewEvent() => NewBytes(EventBytes);

    protected override void OnRecover(object message)
    {
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Report:
                Sender.Tell(LastSequenceNr);
                break;
            case Persists or PersistsLarge:
                Persist(NewBytes(message is Persists ? EventBytes : LargeEventBytes), _ => Sender.Tell(LastSequenceNr));
                break;
            case PersistsTagged:
                Persist(new Tagged(NewEvent(), [Tag]), _ => Sender.Tell(LastSequenceNr));
                break;
            case Saves or SavesLarge:
                _saving = Sender;
                Persist(NewEvent(), _ => SaveSnapshot(NewBytes(message is Saves ? SnapshotBytes : LargeSnapshotBytes)));
                break;
            case SaveSnapshotSuccess:
                _saving.Tell(LastSequenceNr);
                break;
            case SaveSnapshotFailure failure:
                _saving.Tell(new Status.Failure(failure.Cause));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static byte[] NewBytes(int length)
    {
        var bytes = new byte[length];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }
}
