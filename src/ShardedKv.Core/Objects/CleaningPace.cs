namespace ShardedKv.Core.Objects;

/// <summary>How soon <see cref="ObjectCleaner"/> deletes parts.</summary>
internal enum CleaningPace
{
    /// <summary>Clients that still read a deleted or replaced value get an hour to finish.</summary>
    Normal,

    /// <summary>Writes are refused for lack of room. Those clients get a few seconds.</summary>
    Urgent,

    /// <summary>As <see cref="Urgent"/>, and it has been so for long. Unfinished uploads are given up too: they
    /// cannot go on, and they have no key that anybody could delete.</summary>
    LastResort,
}
