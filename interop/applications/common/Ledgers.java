// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * Ledgers is a workload that writes each unit to several replicated topics, collections or tables. The test
 * requests a ledger by adding its name to the file "requested", and finds it in "created" once it exists.
 */
public abstract class Ledgers extends Workload {
    private static final Path REQUESTED = Path.of("requested");
    private static final Path CREATED = Path.of("created");

    abstract void create(String ledger) throws Exception;

    abstract void drop(String ledger) throws Exception;

    abstract void write(String ledger, String unit) throws Exception;

    /** Returns the units that every replica of the ledger has. */
    abstract Set<String> read(String ledger) throws Exception;

    @Override
    final void perform(String unit) throws Exception {
        for (String ledger : lines(REQUESTED)) {
            if (!lines(CREATED).contains(ledger)) {
                // The drop leaves a finished command in ZooKeeper's history, which a recovery must not replay.
                create(ledger);
                drop(ledger);
                create(ledger);
                append(CREATED, ledger);
            }
            write(ledger, unit);
            append(writtenTo(ledger), unit);
        }
    }

    @Override
    final Collection<String> stored() throws Exception {
        Set<String> found = new HashSet<>();
        Set<String> missing = new HashSet<>();
        for (String ledger : lines(CREATED)) {
            Set<String> present = read(ledger);
            found.addAll(present);
            lines(writtenTo(ledger)).stream().filter(unit -> !present.contains(unit)).forEach(missing::add);
        }
        found.removeAll(missing);
        return found;
    }

    static Path writtenTo(String ledger) {
        return Path.of(ledger + ".written");
    }
}
