using ShardedKv.Actors.Threads;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The operators' requests for restore points, on the leader. One point serves all that came before it began.
/// Any thread.</summary>
internal sealed class PointRequests
{
    private const int RememberedMax = 256;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<Guid, Task<PointAnswer>> _answers = [];
    private Request? _waiting;

    /// <summary>A call that is repeated asks for the same point.</summary>
    public async Task<PointAnswer> AnswerAsync(PointCall call, bool leads)
    {
        Task<PointAnswer>? answer;
        lock (_gate)
        {
            if (!_answers.TryGetValue(call.Id, out answer) || answer is { IsCompleted: true, Result.Leads: false })
            {
                if (!leads)
                {
                    return new PointAnswer(Leads: false);
                }

                _waiting ??= new(new BackupOptions(), new(TaskCreationOptions.RunContinuationsAsynchronously));
                var (full, users) = (call.Full || _waiting.Options.Full, call.Users || _waiting.Options.Users);
                _waiting = _waiting with { Options = new BackupOptions { Full = full, Users = users } };
                answer = _answers[call.Id] = _waiting.Answer.Task;
                if (_answers.Count > RememberedMax)
                {
                    _answers.RemoveAt(0);
                }
            }
        }

        return await answer.EndsWithinAsync(ShardUploads.AnswerAfter).ConfigureAwait(false)
            ? await answer.ConfigureAwait(false)
            : new PointAnswer(Leads: true);
    }

    /// <returns>Null if nobody waits for a point that has not begun.</returns>
    public Request? Take()
    {
        lock (_gate)
        {
            (var taken, _waiting) = (_waiting, null);
            return taken;
        }
    }

    internal sealed record Request(BackupOptions Options, TaskCompletionSource<PointAnswer> Answer);
}
