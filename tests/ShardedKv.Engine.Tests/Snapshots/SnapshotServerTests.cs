using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Tests.Snapshots;

/// <summary>A replica that has made one snapshot of five chunks.</summary>
public sealed class SnapshotServerTests
{
    private static readonly SnapshotId Made = new(9);

    private readonly SnapshotServer<string> _server = new();

    public SnapshotServerTests() => _server.Made(Made, 5);

    [Fact]
    public void A_question_for_chunks_is_answered_chunk_by_chunk_up_to_the_last_there_is()
    {
        Ask("a", SnapshotStep.AskManifest.Instance);
        Ask("a", new SnapshotStep.AskChunks(3, 9));

        Assert.Equal(["a: manifest", "a: 3", "a: 4"], Answers());
    }

    [Fact]
    public void What_is_asked_of_a_snapshot_that_was_dropped_is_answered_too()
    {
        _server.Drop(Made);
        Ask("a", new SnapshotStep.AskChunks(0, 2));

        Assert.Equal(["a: gone"], Answers());
    }

    [Theory, InlineData(-1, 1), InlineData(0, 0), InlineData(0, -3), InlineData(5, 1)]
    public void A_question_for_no_chunk_gets_no_answer(int first, int count)
    {
        Ask("a", new SnapshotStep.AskChunks(first, count));

        Assert.Empty(Answers());
    }

    private void Ask(string by, SnapshotStep asked) => _server.Enqueue(by, new ReplicaId(2), Made, asked);

    private List<string> Answers()
    {
        var answers = new List<string>();
        while (_server.HasQuestions)
        {
            if (_server.TryNext(out var question, out var isThere))
            {
                answers.Add($"{question.Origin}: {(isThere ? question.Next?.ToString() ?? "manifest" : "gone")}");
            }
        }

        return answers;
    }
}
