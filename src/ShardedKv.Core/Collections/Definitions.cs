using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Compares a program's definition of a collection with the stored one.</summary>
internal static class Definitions
{
    /// <returns>The name of the index whose field could not be computed or stored; null for other failures.</returns>
    public static string? IndexIn(KvException failure) =>
        (failure as KvIndexException)?.Index ?? failure.Data[nameof(KvIndexException.Index)] as string;

    extension<T>(KvCollection<T> collection)
    {
        /// <returns>This program's definition of a stored index; null if it has none.</returns>
        /// <exception cref="KvIndexException">It defines the index differently.</exception>
        public KvIndex<T>? Find(StoredIndex stored) =>
            collection.Find(stored.Name) is var own && (own is null || own.Kind == stored.Kind)
                ? own
                : throw new KvIndexException(
                    stored.Name,
                    $"The index '{stored.Name}' of '{collection.Name}' is stored as '{stored.Kind}', but this "
                    + $"program defines it as '{own.Kind}'. Add the changed index under a new name, and drop the "
                    + "old one.");

        /// <summary>Checks that this program may put values although it may lack the index.</summary>
        /// <exception cref="KvIndexException">It may not.</exception>
        public void CheckPuts(StoredCollection definition, StoredIndex stored)
        {
            if (collection.Find(stored) is null && definition.IsGlobal(stored))
            {
                throw new KvIndexException(
                    stored.Name,
                    $"The collection '{collection.Name}' has the {(stored.IsUnique ? "unique " : "")}index "
                    + $"'{stored.Name}', which this program does not define, so its puts are refused. Use a version "
                    + "that defines it, or drop the index with DropIndexAsync or 'skv collection drop-index'."
                    + (stored.IsUnique ? "" : " Such puts are taken once the store has migrated the collection."));
            }
        }

        /// <summary>Whether this program can put by a definition as it is.</summary>
        public bool Fits(StoredCollection definition)
        {
            foreach (var stored in definition.Indexes)
            {
                if (collection.Find(stored.Name) is { } own ? own.Kind != stored.Kind : definition.IsGlobal(stored))
                {
                    return false;
                }
            }

            return definition.Layout is CollectionLayout.Local or CollectionLayout.Migrating
                && collection.Indexes.All(own => own.IsOptional || definition.Find(own.Name) is not null);
        }

        /// <summary>The stored definition with this program's new indexes. It is the same object if there are none.
        /// </summary>
        /// <param name="isEmpty">The collection has no values, so new indexes are complete.</param>
        /// <param name="like">Optional indexes are added only if this definition has them.</param>
        /// <exception cref="KvException">This program may not put.</exception>
        public StoredCollection Extend(StoredCollection stored, bool isEmpty = false, StoredCollection? like = null)
        {
            if (stored.Layout == CollectionLayout.Dropping)
            {
                throw new KvConflictException(
                    $"The collection '{collection.Name}' is being dropped. If that was interrupted, drop it again to "
                    + "finish.");
            }

            foreach (var index in stored.Indexes)
            {
                collection.CheckPuts(stored, index);
            }

            var wanted = collection.Indexes.Where(own => !own.IsOptional || like?.Find(own.Name) is not null);
            return wanted.Where(own => stored.Find(own.Name) is null).Aggregate(
                stored,
                (next, own) => next.Indexes.Length < StoredCollection.IndexesMax
                    ? next.With(own.Name, own.Kind, isComplete: isEmpty)
                    : throw new KvIndexException(
                        own.Name,
                        $"The index '{own.Name}' cannot be added, because '{collection.Name}' has "
                        + $"{StoredCollection.IndexesMax} in the store. Drop those that are no longer used. "
                        + "'skv collections' lists them."));
        }

        /// <summary>Computes the fields of a stored value in indexes that this program has.</summary>
        /// <inheritdoc cref="KvIndex{T}.FieldsOf" path="/param"/>
        public List<IndexFields> Compute(
            CollectionStore store, Key id, StoredValue value, List<StoredIndex> indexes, bool isToBeStored = true)
        {
            List<IndexFields> known = new(indexes.Count);
            try
            {
                var read = store.Whole.Options.Serializer.Decode<T>(id, value.Payload);
                indexes.ForEach(index => known.Add(collection.Find(index)!.FieldsOf(index, id, read, isToBeStored)));
                return known;
            }
            catch (Exception failure) when (failure is not (KvIndexException or OutOfMemoryException))
            {
                var name = indexes[known.Count].Name;
                throw new KvValueException(
                    $"The index '{name}' of '{collection.Name}' cannot compute the field of '{TextKeys.Excerpt(id)}': "
                    + failure.Message,
                    failure)
                {
                    Data = { [nameof(KvIndexException.Index)] = name },
                };
            }
        }
    }
}
